/** Runs the steps in which the user and the pods change data. */
import { dirname } from 'node:path';
import { must } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import type { Session } from '../session.ts';
import { CORE, PATIENCE_MS } from '../user-actions.ts';
import type { Model } from './model.ts';
import {
  createDatabaseScript,
  createPod,
  inPod,
  MANIFEST,
  OWN_FILE,
  runInPod,
  runOnNode,
  specOf,
  writeScript,
} from './pods.ts';
import type { PodOptions, UserAction } from './sequence.ts';

export async function act(session: Session, { setup, lab }: Model, action: UserAction): Promise<void> {
  session.transcript.push(`# ${JSON.stringify(action)}`);

  const write = async (name: string, { node, volumes, hasDatabase }: PodOptions, text: string) => {
    const scripts = volumes.map((volume) => writeScript(inPod(volume), text));
    if (hasDatabase) scripts.push(createDatabaseScript(inPod(must(volumes[0]))));
    await runInPod(session, name, `set -e\n${scripts.join('\n')}`);
    await runOnNode(session, setup, node, `echo ${text} >${OWN_FILE} && sync ${OWN_FILE}`);
  };

  switch (action.do) {
    case 'run pod':
      await createPod(session, setup, action.name, action);
      await awaitPod(session, action.name);
      return write(action.name, action, action.text);
    case 'write':
      return write(action.name, must(lab?.contents.pods[action.name]), action.text);
    case 'delete pod':
      await session.ask({ method: 'DELETE', path: `${CORE}/pods/${action.name}` });
      return awaitDeletion(session, action.name);
    case 'static pod': {
      const metadata = { name: 'static', labels: { text: action.text } };
      const manifest = JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata, spec: specOf(setup, []) });
      const change =
        action.text === undefined
          ? `rm ${MANIFEST}`
          : `cat >${MANIFEST} <<'END'\n${manifest}\nEND\nsync ${MANIFEST}`;
      await runOnNode(session, setup, action.node, `set -e; ${change}; sync ${dirname(MANIFEST)}`);
    }
  }
}

export async function awaitPod(session: Session, name: string): Promise<void> {
  const isRunning = async () => {
    const { status } = await session.ask<{ status: { phase: string } }>({
      method: 'GET',
      path: `${CORE}/pods/${name}`,
    });
    if (status.phase !== 'Running') throw new Error(JSON.stringify(status));
    return true;
  };
  await eventually(`${name} is running`, isRunning, PATIENCE_MS);
}

export async function awaitDeletion(session: Session, name: string): Promise<void> {
  const get = () => session.request({ method: 'GET', path: `${CORE}/pods/${name}` });
  await eventually(`${name} is deleted`, async () => (await get()).code === 404, PATIENCE_MS);
}
