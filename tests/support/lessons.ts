import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findProgram } from '../../packages/lab/src/tools.ts';
import type { TestLab } from './lab.ts';

/** Returns the reason why lessons cannot run with the `netns` driver on this machine, or false. */
export async function lessonsUnavailable(): Promise<string | false> {
  if (process.getuid?.() !== 0) return 'needs root for network namespaces';
  if (!['/usr/sbin/dockerd', '/usr/bin/dockerd'].some(existsSync)) return 'dockerd is not installed';
  for (const tool of ['kubectl', 'busybox', 'jq', 'curl'])
    if ((await findProgram(tool)) === undefined) return `${tool} is not installed`;
  return false;
}

/** A typical third-party scenario: its solution is in its text, and its checks print nothing. */
export function writeScenario(
  lab: TestLab,
  name: string,
  files: Readonly<Record<string, string>>,
  imageid?: string,
): string {
  const folder = join(lab.home, 'my scenarios', name);
  mkdirSync(join(folder, 'assets'), { recursive: true });
  const details = {
    intro: { background: 'background.sh', foreground: 'foreground.sh' },
    steps: [{ title: 'A ConfigMap', text: 'step.md', verify: 'verify.sh' }],
    assets: { host01: [{ file: 'colour', target: '~/' }] },
  };
  const all = {
    'index.json': JSON.stringify({ title: 'Foreign', details, backend: { imageid } }),
    'assets/colour': 'blue',
    'background.sh': 'touch /tmp/finished',
    'foreground.sh': 'until [ -f /tmp/finished ]; do sleep 0.1; done\r\nexport NAME=settings; echo prepared',
    'step.md':
      'Make it.\n<details><summary>Solution</summary>\n\n```\nk create cm $NAME --from-file colour\n```{{exec}}\n</details>',
    'verify.sh': '[ "$(kubectl get configmap settings -o json | jq -r .data.colour)" = blue ]',
    ...files,
  };
  for (const [file, text] of Object.entries(all)) writeFileSync(join(folder, file), text);
  return folder;
}
