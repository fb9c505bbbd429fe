/**
 * The tutor is a host process that handles lesson requests from the dashboard and from commands inside the
 * lab. Instead of listening on a port, it connects to the dashboard and to the first node. It therefore works
 * wherever `kubelab shell` does, even while the API server is down.
 */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { errorMessage, must, realClock } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { membersOf, pageUrl } from '@kubelab/lab/plan';
import { makeKey, visitSecret } from '@kubelab/ui-common/access-key';
import { TUTOR_KEY_HEADER, TUTOR_PATH } from '@kubelab/ui-common/lesson';
import { WebSocket } from 'ws';
import { ended, KIT, type Machine, start } from '../machine.ts';
import { firstMachine } from '../stage.ts';
import { Calls, type Press, type Tutor } from './calls.ts';
import { renewPidFile } from './presence.ts';
import { ViewFeed } from './view-feed.ts';

export type { Press };

const AGAIN_MS = 1000;

/** Runs the tutor for a lab, and resolves when the lab has been stopped or removed. */
export async function serveLab(lab: OpenLab, kubelab: readonly string[], press: Press): Promise<void> {
  const tutor = { lab, kubelab, press, feed: new ViewFeed(lab) };
  const machine = firstMachine(lab);
  void keepConnected(() => serveDashboard(tutor));
  if (machine !== undefined) void keepConnected(() => serveRelay(tutor, machine));
  do await delay(AGAIN_MS);
  while (renewPidFile(lab.folder) && !(await isStopped(lab)));
}

async function isStopped({ folder }: OpenLab): Promise<boolean> {
  const state = await folder.read();
  return state === undefined || state.plan.members.every(({ name }) => state.down.includes(name));
}

async function keepConnected(serve: () => Promise<void>): Promise<never> {
  for (let before = ''; ; await delay(AGAIN_MS)) {
    const why = await serve().then(() => '', errorMessage);
    if (why !== '' && why !== before) process.stderr.write(`${new Date().toISOString()} ${why}\n`);
    before = why;
  }
}

async function serveDashboard(tutor: Tutor): Promise<void> {
  const { folder, plan } = tutor.lab;
  const member = must(membersOf(plan, 'dashboard')[0], 'the lab of a lesson has a dashboard');
  const secret = visitSecret(await readFile(join(folder.config(member.name), 'pki/dashboard.key'), 'utf8'));
  const socket = new WebSocket(`${pageUrl(plan, member)}${TUTOR_PATH}`, {
    headers: { [TUTOR_KEY_HEADER]: makeKey(secret, realClock.now()) },
  });
  const calls = new Calls(tutor, {
    mayConsent: true,
    encoding: 'utf8',
    send: (event) => new Promise((resolve) => socket.send(JSON.stringify(event), () => resolve())),
  });
  socket.on('message', (data: Buffer) => calls.receive(data.toString('utf8')));
  await once(socket, 'close').finally(() => calls.close());
}

async function serveRelay(tutor: Tutor, machine: Machine): Promise<void> {
  const relay = start(await machine.kitCommand('enter.sh', ['node', '--no-warnings', `${KIT}/relay.ts`]));
  const calls = new Calls(tutor, {
    mayConsent: false,
    encoding: 'latin1',
    send: (event) =>
      new Promise((resolve) => relay.stdin.write(`${JSON.stringify(event)}\n`, () => resolve())),
  });
  createInterface({ input: relay.stdout }).on('line', (line) => calls.receive(line));
  let said = '';
  relay.stderr.setEncoding('utf8').on('data', (text: string) => (said = (said + text).slice(-1000)));
  await ended(relay).finally(() => calls.close());
  throw new Error(`the relay in the lab has exited: ${said.trim()}`);
}
