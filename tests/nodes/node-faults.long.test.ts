import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { installedKubectls, TestLab } from '../support/lab.ts';
import { expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';
import type { Pod } from '../support/objects.ts';
import { findBusybox, pushTestImage, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

// The tests kill the container runtime, and some containers exit on purpose.
expectWarnings(FAILING_PODS, /containerd\.sock|docker\.sock/);

/** Kills a node's processes while they are busy. Afterwards there must be no duplicates and no leftovers. */
const kubectl = [...installedKubectls(['1.30', '1.31', '1.32', '1.33']).values()].at(-1);
const busybox = findBusybox();

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'nodes in namespaces need root';
  if (kubectl === undefined) return 'no kubectl is installed';
  return busybox === undefined ? 'no static busybox is installed' : false;
}

interface SavedLab {
  readonly plan: {
    readonly members: readonly {
      readonly kind: string;
      readonly published: Readonly<Record<string, number>>;
    }[];
  };
}

/**
 * The container runtimes to test. `engineWords` is a part of the engine's command line that identifies its
 * process.
 */
const RUNTIMES = [
  { runtime: 'containerd', engineWords: 'containerd --config' },
  { runtime: 'docker', engineWords: '--exec-root=/run/docker' },
] as const;

for (const { runtime, engineWords } of RUNTIMES) {
  suite(`killing processes on a node that runs ${runtime}`, {
    skip: unavailable(),
    timeout: 1_200_000,
  }, () => {
    const lab = new TestLab('nodefaults');
    lab.kubectlPath = kubectl ?? '';
    const COUNT = 12;
    const LONG_MS = 240_000;
    /**
     * The polling interval for states that persist once reached. It is long because each poll starts a
     * process, which takes CPU from the node.
     */
    const POLL_MS = 2000;

    /** Sends `SIGKILL` to the first process of the node whose command line contains these words. */
    const kill = (words: string) =>
      lab.ok([
        'shell',
        'node-1',
        '--',
        'sh',
        '-c',
        `for p in /proc/[0-9]*; do
         line=$(tr '\\0' ' ' < "$p/cmdline" 2>/dev/null)
         case "$line" in *"$1"*) [ "\${p#/proc/}" = $$ ] || { kill -9 "\${p#/proc/}"; exit 0; } ;; esac
       done; exit 1`,
        // `words` becomes `$1` in the script. The shell's own command line contains it too, so the script
        // skips its own PID.
        'sh',
        words,
      ]);
    const containers = async (deployment: string) =>
      (await lab.ok(['docker', 'node-1', '--', 'ps', '--format', '{{.Names}} {{.ID}}']))
        .split('\n')
        .filter((line) => line.includes(`_${deployment}-`));
    const pods = async (deployment: string) =>
      (await lab.json<{ items: Pod[] }>(['get', 'pods', '-l', `app=${deployment}`])).items;
    const readyPods = (deployment: string, count: number) =>
      eventually(
        `${count} pods of ${deployment} are Ready`,
        async () => {
          const ready = (await pods(deployment)).filter(({ status }) =>
            status.conditions?.some(({ type, status: value }) => type === 'Ready' && value === 'True'),
          );
          return ready.length === count;
        },
        LONG_MS,
        POLL_MS,
      );
    /** Asserts that each pod has exactly one sandbox container and one application container. */
    const assertNothingTwice = (deployment: string, count: number) =>
      eventually(
        `${deployment} has two containers a pod`,
        async () => {
          const names = (await containers(deployment)).map((line) => line.split('_').slice(1, 3).join('/'));
          return names.length === 2 * count && new Set(names).size === names.length;
        },
        LONG_MS,
        POLL_MS,
      );

    before(async () => {
      const how = ['--light', '--timings', 'lab', '--driver', 'netns', '--runtime', runtime];
      await lab.ok(['up', ...how], { timeoutMs: 400_000 });
      const archive = join(lab.home, 'web.tar');
      await writeTestImage(archive, busybox ?? '');
      await lab.ok(['load', archive]);
      await lab.kubectlOk(['create', 'deployment', 'steady', `--image=${TEST_IMAGE}`, '--replicas=2']);
      await readyPods('steady', 2);
    });
    after(() => lab.remove());

    test('killing the kubelet while pods start or terminate does not affect other pods', async () => {
      const steady = await containers('steady');
      await lab.kubectlOk(['create', 'deployment', 'busy', `--image=${TEST_IMAGE}`, `--replicas=${COUNT}`]);
      await eventually(
        'the first pods start',
        async () => (await containers('busy')).length > 2,
        LONG_MS,
        100,
      );
      await kill('--pod-manifest-path=');
      await readyPods('busy', COUNT);
      await assertNothingTwice('busy', COUNT);
      await lab.kubectlOk(['delete', 'deployment', 'busy', '--wait=false']);
      await eventually(
        'the first pods terminate',
        async () => (await containers('busy')).length < 2 * COUNT,
        LONG_MS,
        100,
      );
      await kill('--pod-manifest-path=');
      await eventually(
        'nothing of them is left',
        async () => (await pods('busy')).length === 0,
        LONG_MS,
        POLL_MS,
      );
      assert.deepEqual(await containers('busy'), []);
      assert.deepEqual(await containers('steady'), steady);
    });

    test('after the kubelet or container runtime is killed during a pull, the image is stored once and its pods run', async () => {
      const { plan } = JSON.parse(await readFile(join(lab.folder, 'lab.json'), 'utf8')) as SavedLab;
      const port = plan.members.find(({ kind }) => kind === 'images')?.published['registry'];
      assert.ok(port !== undefined, 'the lab has no registry');
      for (const [name, victim] of [
        ['kubelet', '--pod-manifest-path='],
        ['engine', engineWords],
      ] as const) {
        const image = `localhost:${port}/${name}:1`;
        // Make the image large enough that its pull can be interrupted.
        await pushTestImage(port, name, busybox ?? '', 128 * 1024 * 1024);
        const steady = await containers('steady');
        await lab.kubectlOk(['create', 'deployment', name, `--image=${image}`, '--replicas=2']);
        const isPulling = async () =>
          (await lab.kubectlOk(['get', 'events', '--field-selector=reason=Pulling'])).includes(image);
        await eventually('the pull has begun', isPulling, LONG_MS, 50);
        await kill(victim);
        await readyPods(name, 2);
        await assertNothingTwice(name, 2);
        const held = await lab.ok(['docker', 'node-1', '--', 'images', '--quiet', image], {
          timeoutMs: LONG_MS,
        });
        assert.equal(held.trim().split('\n').length, 1);
        if (name === 'kubelet') assert.deepEqual(await containers('steady'), steady);
        await lab.kubectlOk(['delete', 'deployment', name]);
      }
    });

    test("a pod runs again after its container's shim is killed", async () => {
      const before = await containers('steady');
      const first = before.find((line) => line.startsWith('k8s_web')) ?? '';
      // containerd runs one shim per pod, and the shim's command line contains the ID of the pod's sandbox.
      const sandbox = before.find((line) => line.startsWith(`k8s_POD_${first.split('_')[2]}_`));
      const owner = runtime === 'containerd' ? sandbox : first;
      await kill(`-id ${owner?.split(' ')[1]}`);
      await eventually(
        'another container runs in its place',
        async () => !(await containers('steady')).includes(first),
        LONG_MS,
        POLL_MS,
      );
      await readyPods('steady', 2);
      await assertNothingTwice('steady', 2);
    });

    test('after the container runtime is killed, all pods run again without duplicates', async () => {
      await kill(engineWords);
      await eventually(
        'the engine answers again',
        async () => (await lab.kubelab(['docker', 'node-1', '--', 'ps'])).code === 0,
        LONG_MS,
        POLL_MS,
      );
      await readyPods('steady', 2);
      await assertNothingTwice('steady', 2);
    });
  });
}
