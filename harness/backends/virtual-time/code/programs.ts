/** Tells from the path of an executable, as the supervisor sees it, what kind of program it is. */
import { basename } from 'node:path'

/** Their own code says nothing about the program that they run, and some of them copy or rewrite it. */
const RUNTIME =
  /^(node(js)?|bun|deno|java|python|pypy|ruby|perl|php(-fpm)?|lua(jit)?|beam(\.smp)?|dotnet|mono(-sgen)?|bb|qemu-.*)[\d.]*$/
/** The folders of a distribution's packages and of Go's tools, and a tool that many images of databases have. */
const INSTALLED = /^(\/usr)?\/(s?bin|lib\w*|local\/go)\/|\/(gosu|go|pkg\/tool\/\w+\/\w+)$/

/** Converts the supervisor's path of a file to the path that a node has for it. */
export const skipSandbox = (path: string): string =>
  path.replace(/^\/sys(\/schism\/(jails\/\d+\/root|views\/\d+))?(?=\/)/, '')

export const isInterpreterOrVm = (path: string): boolean => RUNTIME.test(basename(path))

export const isNodeJsBinary = (path: string): boolean => /^node(js)?$/.test(basename(path))

/** Whether the program has come with the system, so that it is not the user's. */
export const isSystemProgram = (path: string): boolean => INSTALLED.test(skipSandbox(path))
