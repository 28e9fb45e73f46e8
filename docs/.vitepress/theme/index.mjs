/** The default theme of VitePress, with schism's colours and two components. */
import DefaultTheme from 'vitepress/theme'
import { ExampleReport } from './example-report.mjs'
import { MermaidDiagram } from './mermaid-diagram.mjs'
import './style.css'

export default {
  extends: DefaultTheme,
  enhanceApp({ app }) {
    app.component('ExampleReport', ExampleReport)
    app.component('MermaidDiagram', MermaidDiagram)
  },
}
