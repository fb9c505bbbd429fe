import assert from 'node:assert/strict';
import { read } from '../../scripts/excerpts.ts';

/** Returns the output that a page shows in a `console` block for the command that starts with `command`. */
export function shownOutput(page: string, command: string): string {
  const [, , output] =
    [...read(page).matchAll(/^```console\n\$ (.+)\n([^]*?)^```$/gm)].find(([, line]) =>
      line?.startsWith(command),
    ) ?? [];
  assert.ok(output, `${page} shows no output of "${command}"`);
  return output;
}
