import assert from 'node:assert/strict';
import { existsSync, mkdtempSync } from 'node:fs';
import { readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { execute, must, ROOT } from '../support/lab.ts';
import { findBusybox, writeTestImage } from '../support/test-image.ts';
import { commandsOf } from './commands.ts';
import { commandsIn, type Play, PLAYS, SERVERS } from './plays.ts';

const busybox = findBusybox();
const skip =
  (process.getuid?.() !== 0 && 'nodes in namespaces need root') ||
  (busybox === undefined && 'no static busybox is installed') ||
  (await reserveEngine());

/** Shell helpers. `soon` retries a request, because a reader would wait for the application to start. */
const PRELUDE = `set -e -o pipefail
unset NODE_TEST_CONTEXT
served=
unserve() { if [ -n "$served" ]; then kill "$served"; wait "$served" || true; served=; fi; }
serve() { unserve; "$@" & served=$!; sleep 3; kill -0 "$served"; }
soon() { for _ in $(seq 60); do eval "$1" && return; sleep 1; done; return 1; }
curl() { command curl --fail --silent --show-error --max-time 5 --noproxy '*' "$@"; }
trap unserve EXIT
set -x`;

/** A temporary folder that imitates a clone, and holds the files and labs that the commands create. */
class Workspace {
  readonly folder = mkdtempSync(join(tmpdir(), 'kubelab-manual-'));

  /** Sets up the folder with a launcher that adds `--driver` to `up`. Otherwise, `up` would pick Docker if it is running. */
  async prepare(driver: string): Promise<void> {
    for (const name of ['package.json', 'packages', 'scripts', 'node_modules', '.cache'])
      await symlink(join(ROOT, name), join(this.folder, name));
    const launcher = `#!/bin/sh
case "$*" in *--driver*) ;; up|"up "*) set -- "$@" --driver ${driver} ;; esac
exec '${ROOT}/kubelab' "$@"\n`;
    await writeFile(join(this.folder, 'kubelab'), launcher, { mode: 0o755 });
  }

  async run(script: string, ...wrapper: string[]): Promise<string> {
    const home = join(this.folder, 'home');
    const env = {
      HOME: this.folder,
      KUBELAB_HOME: home,
      KUBECONFIG: join(home, 'lab/kubeconfig'),
      KUBE_EDITOR: 'true',
      ETCDCTL_API: '3',
      ETCDCTL_DIAL_TIMEOUT: '60s',
      ETCDCTL_COMMAND_TIMEOUT: '60s',
      npm_config_update_notifier: 'false',
    };
    const [program, ...words] = [...wrapper, 'bash', '-c', `cd '${this.folder}'\n${PRELUDE}\n${script}`];
    return must('the commands', await execute(program, words, { env, timeoutMs: 900_000 }));
  }

  async clear(): Promise<void> {
    await this.run('for lab in home/*/; do ./kubelab down --name "$(basename "$lab")" || true; done');
    await rm(this.folder, { recursive: true, force: true });
  }
}

/** The manual shows the default ports. This replaces them with the ports that the lab actually got. */
async function withPortsOf({ folder }: Workspace, script: string): Promise<string> {
  const path = join(folder, 'up.log');
  if (!existsSync(path)) return script;
  const printed = await readFile(path, 'utf8');
  const web = /kubelab\.localhost:(\d+)/.exec(printed)?.[1];
  const registry = /docker push localhost:(\d+)/.exec(printed)?.[1];
  assert.ok(web !== undefined && registry !== undefined, printed);
  return script.replaceAll(':6080', `:${web}`).replaceAll('localhost:5000', `localhost:${registry}`);
}

function scriptOf(play: Play): string {
  const typed = commandsIn(play, commandsOf(play.page)).map((command) => {
    if (SERVERS.test(command)) return `serve ${command}`;
    return command.startsWith('curl ') ? `soon '${command.replaceAll("'", "'\\''")}'` : command;
  });
  return [play.before, ...typed, play.after].join('\n');
}

function titleOf({ page, from }: Play): string {
  return `the commands in ${page} work${from === undefined ? '' : `, starting at ${from.source}`}`;
}

suite('manual pages that share a lab', { skip }, () => {
  const workspace = new Workspace();
  let stopEngine = () => Promise.resolve();

  before(async () => {
    stopEngine = await startEngine();
    await workspace.prepare('netns');
    await writeTestImage(join(workspace.folder, 'web.tar'), String(busybox), { name: 'web:1' });
    await workspace.run(`docker load --input web.tar
      ./kubelab up 2>&1 | tee up.log
      kubectl create deployment web --image=web:1 --replicas=2 --port=8080
      kubectl rollout status deployment/web --timeout=2m`);
  });
  after(async () => {
    await workspace.run(await withPortsOf(workspace, 'docker rmi web:1 localhost:5000/web:1 || true'));
    await workspace.clear();
    await stopEngine();
  });

  for (const play of PLAYS.filter(({ lab }) => lab === 'usual'))
    test(titleOf(play), async () => void (await workspace.run(await withPortsOf(workspace, scriptOf(play)))));
});

suite('manual pages that create their own labs', { skip }, () => {
  for (const play of PLAYS.filter(({ lab }) => lab !== 'usual')) {
    const needsUpstream = play.page === 'docs/upstream.md' && !existsSync(join(ROOT, '.cache/upstream/bin'));
    test(titleOf(play), { skip: needsUpstream && 'Kubernetes is not installed' }, async (t) => {
      const workspace = new Workspace();
      t.after(() => workspace.clear());
      await workspace.prepare(typeof play.lab === 'object' ? play.lab.own : 'hollow');
      if (play.lab !== 'none') await workspace.run(scriptOf(play));
      else
        await workspace.run(
          `ip link set lo up; ip address add 10.0.0.1/24 dev lo\n${scriptOf(play)}`,
          'unshare',
          '--net',
        );
    });
  }
});
