/**
 * Tunes the local search (MiniSearch) for questions such as "how do I run tests in CI".
 * VitePress sends these functions to the browser as source text, so they cannot use anything outside their bodies.
 */

/** Drops filler words, and reduces "minimizing", "minimized" and "minimize" to the same stem. */
function processTerm(term) {
  const filler =
    /^(a|an|and|are|be|can|do|does|for|how|i|in|is|it|me|my|of|on|or|should|that|the|this|to|with|you|your)$/
  const word = term.toLowerCase()
  if (word === '' || filler.test(word)) return null
  if (word.length <= 3) return word
  return word
    .replace(/ies$/, 'y')
    .replace(/(?<![su])s$/, '')
    .replace(/(?<=...)(ing|ed|e)$/, '')
    .replace(/([gnpt])\1$/, '$1')
}

/** Ranks the generated lists below the pages that explain a topic. */
function boostDocument(id) {
  if (/\/(tutorials|guides|concepts|reference)\/(#|$)/.test(id)) return 0.4
  return /\/reference\/api\//.test(id) ? 0.5 : 1
}

export const search = {
  provider: 'local',
  options: {
    detailedView: true,
    miniSearch: {
      options: { processTerm },
      searchOptions: {
        boost: { title: 3, titles: 1.5, text: 1 },
        boostDocument,
        prefix: (term) => term.length > 2,
        fuzzy: (term) => (term.length > 5 ? 0.2 : false),
      },
    },
  },
}
