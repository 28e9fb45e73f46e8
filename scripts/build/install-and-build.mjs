/**
 * Builds a clone that npm is about to pack, whether or not it has its dependencies.
 *
 * `npm pack` calls this as `prepack`. For a git URL, npm runs `npm install` in a temporary clone, which calls this as
 * `postprepare`. The usual `prepare` would build twice there. npm would also list it as an install script in every
 * project that installs schism, even from a packed file, where it never runs.
 */
import { build } from '../setup.mjs'

build()
