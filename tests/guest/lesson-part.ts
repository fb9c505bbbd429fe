import assert from 'node:assert/strict';
import { soon } from './cluster.ts';
import { labOf } from './driver-part.ts';
import type { Guest } from './guest.ts';
import { checkDown } from './lab-checks.ts';
import { step } from './steps.ts';
import { USER } from './system-disk.ts';

export function lessonPart(guest: Guest): void {
  step('the node image is loaded from the host', () => guest.loadImage());
  checkLesson(guest);
}

/** Tests the first step of the `pods` lesson on the `docker` driver, as a non-root user. */
export function checkLesson(guest: Guest): void {
  const learn = (words: string) => guest.ok(USER.name, `./kubelab learn ${words}`);
  const check = () => guest.run(USER.name, './kubelab learn check');

  step('a lesson starts in its own lab, and its first check fails', async () => {
    await learn('pods --driver docker --timings light');
    await learn('next');
    const { code, stdout } = await check();
    assert.match(stdout, /Pod duo/);
    assert.equal(code, 1);
  });

  step('the check passes after the task is done in the terminal of the lesson', async () => {
    await learn('shell -- kubectl apply -f duo.yaml');
    await learn('shell -- kubectl wait --for=condition=Ready pod/duo --timeout=15m');
    await learn(
      'shell -- kubectl exec duo -c clock -- wget -T 60 -O /tmp/hello.txt localhost:8080/hello.txt',
    );
    await soon('the check passes', async () => (await check()).code === 0);
  });

  step('"learn again" removes what the learner created', async () => {
    await learn('again');
    assert.equal(await learn('shell -- kubectl get pods --output=name'), '');
  });

  // The lesson's background process checks once a second whether its lab still exists.
  const tutorExits = `timeout 10 sh -c 'while pgrep --full "learn --[t]utor"; do sleep 1; done'`;
  checkDown({ ...labOf(guest, 'docker', USER.name), down: `./kubelab down --name learn && ${tutorExits}` });
}
