import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { harmless, UsageError } from '@kubelab/component-base';
import { type Command, type CommandTable, defineCommand, toggle } from '../command.ts';
import { suggest } from '../completion/suggest.ts';

const SHELLS = ['bash', 'zsh', 'fish'];

export function completion(commands: CommandTable): Command {
  return defineCommand({
    usage: 'completion <bash|zsh|fish>',
    summary: [
      'Prints the script that completes commands, flags, labs, members, saves and lessons. To load it:',
      '  bash:  eval "$(kubelab completion bash)"',
      '  zsh:   eval "$(kubelab completion zsh)"',
      '  fish:  kubelab completion fish | source',
      'To load it in every new shell, add that line to ~/.bashrc, ~/.zshrc or ~/.config/fish/config.fish.',
      'If kubelab is not on your PATH, use its full path there.',
    ].join('\n'),
    flags: {
      suggest: {
        ...toggle('print the completions of the last word after "--"; the scripts call this'),
        isHidden: true,
      },
    },
    words: [0, 1],
    suggest: SHELLS,
    async run({ flags, words: [shell], rest }) {
      if (flags.suggest) {
        const lines =
          (await suggest(commands, rest).catch(harmless('the command reports the problem when it is run'))) ??
          [];
        process.stdout.write(lines.map((line) => `${line}\n`).join(''));
        return;
      }
      if (shell === undefined || !SHELLS.includes(shell))
        throw new UsageError(
          shell === undefined ? 'the name of a shell is missing' : `unsupported shell "${shell}"`,
          'kubelab completion <bash|zsh|fish>',
        );
      process.stdout.write(
        await readFile(join(import.meta.dirname, `../completion/shells/kubelab.${shell}`)),
      );
    },
  });
}
