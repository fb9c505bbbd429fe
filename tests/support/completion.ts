/** Tests tab completion in a real shell on a terminal, by checking which arguments the command receives. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { LabFolder } from '../../packages/lab/src/folder/folder.ts';
import { testPlan } from '../../packages/lab/src/testing/plans.ts';
import { ROOT } from './lab.ts';

const ODD_NAME = `odd $(touch ran) \`touch ran\`; a:b 'c' "d" \\e *`;

/** What is typed before Enter, and the arguments that result. */
const LINES: readonly (readonly [typed: string, args: readonly string[]])[] = [
  ['./kubelab recon\tnode-2\t', ['reconnect', 'node-2']],
  ['kubelab doctor --dri\th\t', ['doctor', '--driver', 'hollow']],
  ['~/bin/kubelab doctor --driver=h\t', ['doctor', '--driver=hollow']],
  ['kubelab kill --name=o\tod\t', ['kill', '--name=other', ODD_NAME]],
  ['true && kubelab reset --name "other" fi\t', ['reset', '--name', 'other', 'first-ready']],
  ['kubelab restore my\t', ['restore', 'my lab.tar.gz']],
  ['kubelab prometheus --token-file=my\t', ['prometheus', '--token-file=my lab.tar.gz']],
  // If no completion matches, the shell must show neither file names nor error messages.
  ['kubelab kill --name missing my\t', ['kill', '--name', 'missing', 'my']],
];

/**
 * A stand-in for the `kubelab` command. It forwards `kubelab completion` calls to the real command. For any
 * other call, it only records the arguments.
 */
const RECORDER = `#!/bin/sh
[ "$1" != completion ] || exec "$REAL_KUBELAB" "$@"
printf '%s\\n' "$@" >"$HOME/args.new" && mv "$HOME/args.new" "$HOME/args"
`;

async function prepareHome(): Promise<string> {
  const home = await mkdtemp(join(tmpdir(), 'kubelab completion-'));
  await mkdir(join(home, 'bin'));
  for (const path of ['kubelab', 'bin/kubelab']) await writeFile(join(home, path), RECORDER, { mode: 0o755 });
  await writeFile(join(home, 'my lab.tar.gz'), '');
  const plan = testPlan({ nodes: 2 });
  await new LabFolder('lab', join(home, 'labs')).create({ version: 1, plan, down: [] });
  const other = new LabFolder('other', join(home, 'labs'));
  const members = plan.members.slice(0, 1).map((member) => ({ ...member, name: ODD_NAME }));
  await other.create({ version: 1, plan: { ...plan, members }, down: [] });
  await mkdir(join(other.images, 'saves'));
  await writeFile(join(other.images, 'saves/first-ready.json'), '{}');
  return home;
}

/** Tests tab completion in `shell`. `load` is the command that loads the completion script. */
export async function checkCompletion(t: TestContext, shell: string, load: string): Promise<void> {
  const home = await prepareHome();
  const child = spawn(
    'script',
    ['--quiet', '--command', `stty cols 200 rows 50; exec ${shell}`, '/dev/null'],
    {
      cwd: home,
      env: {
        PATH: `${home}/bin:${process.env.PATH}`,
        HOME: home,
        KUBELAB_HOME: join(home, 'labs'),
        REAL_KUBELAB: join(ROOT, 'kubelab'),
        SHELL: '/bin/sh',
        TERM: 'dumb',
      },
    },
  );
  const closed = once(child, 'close');
  t.after(async () => {
    child.kill('SIGKILL');
    await closed;
    await rm(home, { recursive: true, force: true, maxRetries: 5 });
  });
  let screen = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (screen += text));

  const file = join(home, 'args');
  for (const [typed, args] of [[`${load}; kubelab loaded`, ['loaded']] as const, ...LINES]) {
    child.stdin.write(`${typed}\n`);
    await eventually(`the shell runs ${JSON.stringify(typed)}`, () => existsSync(file), 60_000).catch(() =>
      assert.fail(screen),
    );
    assert.deepEqual(readFileSync(file, 'utf8').split('\n').slice(0, -1), args, screen);
    await rm(file);
  }
  assert.ok(!existsSync(join(home, 'ran')));
  assert.doesNotMatch(screen, /Error/);
}
