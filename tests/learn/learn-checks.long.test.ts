import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, suite } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { isRunning } from '../../packages/learn/src/records.ts';
import { findBrowser, launchBrowser, openPage } from '../support/browser.ts';
import { must, ROOT, TestLab } from '../support/lab.ts';
import { lessonsUnavailable, writeScenario } from '../support/lessons.ts';
import { BROKEN_OBJECTS, expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';
import { prerequisite, test } from '../support/story.ts';

// Lessons break applications on purpose.
expectWarnings(FAILING_PODS, BROKEN_OBJECTS, /"msg":"plugin\/errors: /);

const WAIT_MS = 120_000;
const browserPath = findBrowser();

suite('lessons in a lab with containers', { skip: await lessonsUnavailable(), timeout: 840_000 }, () => {
  const lab = new TestLab('learn');
  const learn = (...words: string[]) =>
    lab.kubelab(['learn', '--driver', 'netns', ...words], { timeoutMs: 400_000, env: { SECRET: 'x' } });
  const ok = async (...words: string[]) => must(`learn ${words.join(' ')}`, await learn(...words));
  const inside = (line: string) => learn('shell', '--', 'bash', '-c', line);
  after(() => lab.remove());

  test("a lesson's checks fail at first, fail after a wrong solution, and pass after the right one", async () => {
    assert.match(await ok('--verify', 'labels'), /red after the wrong solution[^]*1 of 1 lessons passed/);
  });

  test("learn --verify runs a third-party scenario's code blocks, and rejects a check that passes before they run", async () => {
    const facts =
      'echo $(k get nodes,sc -o name) $(k get nodes -o jsonpath={..taints..key}) $(k get sc | grep default)';
    // These code blocks are deliberately difficult to run. The first sets a variable without exporting it.
    // The second, a manifest, changes immutable Pod fields. The last runs before the pod is ready, and reads
    // from an empty stdin.
    const blocks = [
      `SHADE='dark blue'; k run $NAME --image nothing --overrides '{"spec":{"schedulerName":"nobody"}}'`,
      `apiVersion: v1\nkind: Pod\nmetadata: {name: settings}\nspec: {containers: [{name: c, image: "localhost/kubelab-toolbox:1", command: [sleep, "999"]}]}`,
      'k exec $NAME -- sh -c "cat; echo $SHADE" >said',
    ];
    const { code, stdout } = await learn(
      '--verify',
      writeScenario(
        lab,
        'good',
        {
          'step.md': blocks.map((block) => `~~~sh\n${block}\n~~~`).join('\n'),
          'verify.sh': `${facts}; grep -qsx 'dark blue' said`,
        },
        'kubernetes-kubeadm-1node',
      ),
      writeScenario(lab, 'idle', { 'verify.sh': facts }, 'kubernetes-kubeadm-2nodes'),
    );
    assert.match(
      stdout,
      /green after the solution[^]*FAILED .* green before[^]*1 of 2 lessons passed\n.*idle/,
    );
    // Check that each scenario ran on the kind of cluster that its `backend` setting asks for.
    assert.match(stdout, /red before: node\/controlplane storageclass\S*\/local-path local-path \(default\)/);
    assert.match(
      stdout,
      /green before: node\/controlplane node\/node01 .*node-role.kubernetes.io\/control-plane/,
    );
    assert.equal(code, 1);
  });

  prerequisite(
    'a learner is warned about missing features, and can check a step and see its solution',
    async () => {
      const begun = await learn(
        writeScenario(lab, 'needy', {
          'background.sh': 'touch /tmp/finished\nexit\nsystemctl restart kubelet',
        }),
      );
      assert.match(begun.stderr, /needs features that the lab does not provide:\n {2}- systemd[^]*prepared/);
      assert.equal(begun.stderr.match(/^Warning: This lesson is not part of kubelab/gm)?.length, 1);
      assert.doesNotMatch(await ok('next'), /create cm/);
      assert.match((await learn('check')).stdout, /^Not yet: .*"settings" not found/);
      assert.equal((await learn('next')).code, 1);
      assert.match(await ok('solution'), /k create cm/);
      assert.match(
        must('check', await inside('k create cm settings --from-file colour && kubelab learn check')),
        /^Done/m,
      );
    },
  );

  test("a lesson is isolated from other labs and from the host's home folders, environment, disks and kernel", async () => {
    const facts =
      'ls -A /home; echo "[$SECRET]"; find /dev -type b; grep -E " /(sys|proc/sys) " /proc/mounts | tail -n 2 | cut -d" " -f4 | cut -c-2';
    assert.equal(must('facts', await inside(facts)), '[]\nro\nro\n');
    const [, mask = ''] = /CapBnd:\s*(\w+)/.exec(must('status', await inside('cat /proc/self/status'))) ?? [];
    const [module, admin, time, mknod] = [16n, 21n, 25n, 27n].map((bit) => (BigInt(`0x${mask}`) >> bit) & 1n);
    assert.deepEqual([module, admin, time, mknod], [0n, 0n, 0n, 0n]);
    assert.match((await inside('kubelab status --name other')).stderr, /cannot be used within a lesson/);
  });

  test("a lesson's scripts and hostPath pods can see the host's /usr/bin, but not other files such as /etc/shadow", async () => {
    const marker = join(lab.home, 'marker');
    writeFileSync(marker, '');
    const hidden = [marker, join(ROOT, 'README.md'), '/etc/shadow'];
    const list = (top: string) => `ls -d ${[...hidden, '/usr/bin/env'].map((path) => top + path).join(' ')}`;
    assert.equal((await inside(list(''))).stdout, '/usr/bin/env\n');
    const spec = {
      terminationGracePeriodSeconds: 0,
      volumes: [{ name: 'node', hostPath: { path: '/' } }],
      containers: [
        {
          name: 'look',
          image: 'localhost/kubelab-toolbox:1',
          command: ['sleep', '999'],
          volumeMounts: [{ name: 'node', mountPath: '/node' }],
        },
      ],
    };
    const start = `k run look --image none --overrides '${JSON.stringify({ spec })}' && k wait --for=condition=Ready pod/look --timeout=3m`;
    must('the pod', await inside(start));
    assert.equal((await inside(`k exec look -- ${list('/node')}`)).stdout, '/node/usr/bin/env\n');
  });

  test('"kubelab learn check" restarts a killed controlplane node, but not a killed scheduler', async () => {
    await lab.ok(['kill', 'scheduler-1', 'controlplane']);
    assert.match(await ok('check'), /^Done/);
    assert.match(must('status', await inside('kubelab status')), /scheduler-1 +down/);
  });

  test('a lesson can be completed in the dashboard', {
    skip: browserPath === undefined && 'no Chromium on PATH',
  }, async (t) => {
    const url = /http:\S+key=\S+/.exec(await ok('labels'))?.[0] ?? '';
    const browser = await launchBrowser(browserPath ?? '');
    t.after(() => browser.close());
    const page = await openPage(browser, url);
    page.setDefaultTimeout(WAIT_MS);
    const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
    const terminal = page.locator('.lesson-dock .xterm-rows');
    await terminal.getByText('controlplane:').waitFor();
    await page.locator('.lesson-dock .xterm').click();
    await page.keyboard.type('k get no node0\t');
    await terminal.getByText('k get no node01').waitFor();
    await page.keyboard.press('Enter');
    await terminal.getByText('VERSION').waitFor();
    await click('Next');
    await page.locator('[data-verb=Run], .lesson-run').first().click();
    await terminal.getByText('kubectl').first().waitFor();
    await click('Hint');
    await page.locator('.lesson-help').waitFor();
    const stepCount = await page.locator('.lesson-steps li').count();
    for (let step = 1; step <= stepCount; step++) {
      await page.getByText(`Step ${step} of`).waitFor();
      await page.getByText(/^Not yet: \w/).waitFor();
      await page.locator('.lesson-dock .xterm').click();
      await page.keyboard.type(readFileSync(join(ROOT, `lessons/labels/step${step}/solution.sh`), 'utf8'));
      await page.locator('.lesson-check.tone-ready').waitFor();
      await click('Next');
    }
    await page.getByRole('button', { name: 'Next lesson' }).waitFor();
    assert.match(await ok('--report'), new RegExp(`^labels +${stepCount}/${stepCount} +1 +0 `, 'm'));
  });

  test("kubelab down stops the lesson's background process (the tutor), and keeps the learner's progress", async () => {
    const pid = Number(readFileSync(join(lab.folder, 'data/lesson/tutor.pid'), 'utf8'));
    assert.ok(isRunning(pid));
    await lab.ok(['down']);
    await eventually('the tutor has exited', () => Promise.resolve(!isRunning(pid)), WAIT_MS);
    assert.ok(!existsSync(lab.folder));
    assert.match(
      await ok('--report', '--format', 'json', join(lab.home, 'my scenarios/needy')),
      /"isPassed": true[^]*"usedSolution": true/,
    );
  });
});

test('kubelab learn refuses to start a lesson in a lab that was not created for lessons', async (t) => {
  const lab = new TestLab('work');
  t.after(() => lab.remove());
  await lab.ok(['up', '--light']);
  const { code, stderr } = await lab.kubelab(['learn', 'labels']);
  assert.match(stderr, /was not created for lessons/);
  assert.equal(code, 2);
});
