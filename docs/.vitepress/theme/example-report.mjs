/** Embeds a report that generate/reports.mjs has rendered. */
import { withBase } from 'vitepress'
import { h } from 'vue'

export const ExampleReport = {
  props: ['name'],
  setup: (props) => () => {
    const url = withBase(`/generated/${props.name}.html`)
    const title = `Report: ${props.name.replaceAll('-', ' ')}`
    return h('figure', { class: 'example-report' }, [
      h('figcaption', [
        h('span', 'report.html'),
        h('a', { href: url, target: '_blank' }, 'Open in a new tab'),
      ]),
      h('iframe', { src: url, title, loading: 'lazy' }),
    ])
  },
}
