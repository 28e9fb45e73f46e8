import { defineTest } from 'schism/test'
import { actions } from '../notes.js'

export default defineTest({ compose: 'compose.yaml', actions })
