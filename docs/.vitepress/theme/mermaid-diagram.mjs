/** Draws a `mermaid` code block, as GitHub does. Only pages with a diagram load the library. */
import { useData, withBase } from 'vitepress'
import { h, onMounted, ref, watch } from 'vue'

let loading
let diagramCount = 0

const loadMermaid = () => {
  loading ??= new Promise((resolve, reject) => {
    const script = document.createElement('script')
    script.src = withBase('/generated/mermaid.js')
    script.onload = () => resolve(window.mermaid)
    script.onerror = reject
    document.head.append(script)
  })
  return loading
}

export const MermaidDiagram = {
  props: ['source'],
  setup(props) {
    const { isDark } = useData()
    const svg = ref('')
    const draw = async () => {
      const mermaid = await loadMermaid()
      mermaid.initialize({ startOnLoad: false, theme: isDark.value ? 'dark' : 'neutral' })
      const id = `diagram-${diagramCount++}`
      svg.value = (await mermaid.render(id, decodeURIComponent(props.source))).svg
    }
    onMounted(() => watch([isDark, () => props.source], draw, { immediate: true }))
    return () => h('div', { class: 'diagram', innerHTML: svg.value })
  },
}
