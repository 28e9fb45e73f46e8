/** `schism completion`: prints a shell script that completes commands, options and names. */

import yargs from 'yargs'
import { type Conclusion, VALID } from '../../results/outcome.ts'
import { type Arguments, COMPLETION_FLAG, defineCommand, printJson } from './command.ts'

const positional = {
  shell: {
    type: 'choice',
    choices: ['bash', 'zsh', 'fish'],
    summary: 'which shell',
    isRequired: true,
  },
} as const

export const completionCommand = defineCommand({
  positional,
  examples: [
    ['completion bash >> ~/.bashrc', 'for bash'],
    ['completion zsh >> ~/.zshrc', 'for zsh'],
    ['completion fish > ~/.config/fish/completions/schism.fish', 'for fish'],
  ],
  run: completion,
})

async function completion(args: Arguments<typeof positional>): Promise<readonly Conclusion[]> {
  const { shell } = args
  const script = await makeCompletionScript(shell)
  if (args.json) printJson({ shell, script })
  else console.log(script)
  return [VALID]
}

/**
 * Adapts the script of yargs. yargs detects the shell from $SHELL, which is the login shell and may differ from the
 * current one, so the script sets it. The fish script omits the program name and an empty last word, unlike the others,
 * so they are added.
 */
export const makeCompletionScript = async (shell: string): Promise<string> => {
  process.env.SHELL = shell
  const text = await new Promise<string>((done) => {
    void yargs()
      .scriptName('schism')
      .completion('completion')
      .exitProcess(false)
      .parse(['completion'], {}, (_error, _args, output) => done(output))
  })
  return text
    .trimEnd()
    .replace(`schism ${COMPLETION_FLAG}`, () => `SHELL=${shell} schism ${COMPLETION_FLAG}`)
    .replace('(commandline -o)[2..-1]', () => '(commandline -opc) (commandline -ct)')
}
