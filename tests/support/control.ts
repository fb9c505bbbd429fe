import assert from 'node:assert/strict';
import { eventually } from '@kubelab/component-base/testing';
import { SESSION_NAME } from '@kubelab/ui-common/channel';

interface ControlledLab {
  readonly members: readonly {
    readonly name: string;
    readonly state: string;
    readonly isCut: boolean;
    readonly isLeader?: true;
    readonly store?: { readonly term: number };
  }[];
}

/** Logs in to a lab's dashboard like a browser. `read` returns the lab's state as the dashboard sees it. */
export async function visitPage(address: string) {
  const { origin } = new URL(address);
  const session = (await fetch(address)).headers.get(SESSION_NAME);
  assert.ok(session, 'the dashboard accepts the key');
  const headers = { [SESSION_NAME]: session };
  const read = async () => {
    const response = await fetch(`${origin}/control/v1/lab`, { headers });
    const text = await response.text();
    assert.equal(response.status, 200, text);
    return JSON.parse(text) as ControlledLab;
  };
  return { origin, headers, read };
}

/**
 * Tests the dashboard's actions on one component, and undoes each action. Returns a function that performs
 * another action on that component.
 */
export async function checkControl(
  address: string,
  member: string,
): Promise<(operation: string) => Promise<void>> {
  const { origin, headers, read } = await visitPage(address);
  const act = async (operation: string) => {
    const url = `${origin}/control/v1/members/${member}/${operation}`;
    const response = await fetch(url, { method: 'POST', headers });
    assert.equal(response.status, 200, `${operation}: ${await response.text()}`);
  };
  const one = async () => (await read()).members.find(({ name }) => name === member);
  await eventually('the etcd members report their term', async () =>
    (await read()).members.some(({ store }) => (store?.term ?? 0) > 0),
  );
  const stores = (await read()).members.map(({ name }) => name).filter((name) => name.startsWith('etcd-'));
  assert.deepEqual(stores, stores.toSorted());
  await act('kill');
  assert.equal((await one())?.state, 'down');
  await act('start');
  assert.equal((await one())?.state, 'running');
  await act('cut');
  assert.equal((await one())?.isCut, true);
  await act('reconnect');
  assert.equal((await one())?.isCut, false);
  return act;
}
