/**
 * Prints the `--help` text of every command or of every component, each after a line `=== NAME`:
 * `print-help.ts commands|components`. This is a separate program because components change process-wide
 * settings, even to print their help.
 */
import { main } from '@kubelab/cli';
import { COMMANDS } from '../packages/cli/src/commands/index.ts';
import { PUBLIC_COMPONENTS } from '../packages/cli/src/core/public-components.ts';

for (const name of process.argv[2] === 'commands' ? Object.keys(COMMANDS) : PUBLIC_COMPONENTS) {
  process.stdout.write(`=== ${name}\n`);
  if ((await main([name, '--help'])) !== 0) throw new Error(`"kubelab ${name} --help" failed`);
}
