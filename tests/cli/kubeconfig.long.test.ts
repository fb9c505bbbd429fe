import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, suite, test } from 'node:test';
import { LabFolder } from '@kubelab/lab';
import { ageCertificates } from '../support/age-certificates.ts';
import { KindCaller } from '../support/kind.ts';
import { ownName } from '../support/lab.ts';

/** The commands of an RBAC exercise, which select a user without permissions. `$K` runs kubectl. */
const BECOME_ROBOT = `$K create serviceaccount robot -n default
  $K config set-credentials robot --token "$($K create token robot -n default)"
  $K config set-context robot --user robot --cluster "$($K config view --minify -o 'jsonpath={.clusters[0].name}')"
  $K config use-context robot`;

/** Checks the context first, because kubectl would otherwise connect to its default address. */
const GET_NODES = 'get_nodes() { kubectl config view --minify >/dev/null; kubectl get nodes; }';

/** Returns a function that runs a shell command for a user whose files are all in the caller's folder. */
function shellOf(caller: KindCaller, variables: Readonly<Record<string, string>>) {
  const env = { HOME: caller.home, ...variables };
  return async (line: string) => (await caller.output(`${GET_NODES}; ${line}`, { env })).trim();
}

async function expireCertificates(caller: KindCaller, name: string): Promise<void> {
  const folder = new LabFolder(name, join(caller.home, 'labs'));
  const state = await folder.read();
  assert.ok(state);
  await ageCertificates(folder.path, state.plan, 400);
}

suite("a user who edits the lab's own kubeconfig", { timeout: 900_000 }, () => {
  const caller = new KindCaller('hollow');
  const name = ownName('edits');
  const sh = shellOf(caller, {
    K: `kubelab kubectl --name ${name}`,
    N: `--name=${name}`,
    FILE: `labs/${name}/kubeconfig`,
  });
  after(() => caller[Symbol.asyncDispose]());

  test("kubelab's commands do not use the current context, and leave the file as it is", async () => {
    await sh(
      `kubelab up $N --light; $K config rename-context kubernetes-admin@${name} admin; ${BECOME_ROBOT}`,
    );
    assert.equal(await sh('$K auth can-i list nodes 2>/dev/null || true'), 'no');
    await sh(`cp $FILE edited; kubelab why $N node/node-1; kubelab export $N exported; kubelab save $N mine; kubelab reset $N mine
      kubelab stop $N; kubelab start $N; kubelab up $N --merge-kubeconfig; cmp $FILE edited; get_nodes`);
  });

  test('a renewal replaces the credentials in renamed entries, and nothing else', async () => {
    await sh('kubelab stop $N');
    await expireCertificates(caller, name);
    await sh(`kubelab start $N; $K --context admin get nodes; get_nodes`);
    assert.equal(await sh(`diff $FILE edited | grep -c '^<'`), '2');
  });

  test('missing entries are added again, beside those of the user', async () => {
    await sh(`$K config delete-context robot; $K config delete-user kubernetes-admin; $K config delete-cluster ${name}
      kubelab why $N node/node-1; $K get nodes`);
    assert.equal(await sh('$K config get-users'), 'NAME\nkubernetes-admin\nrobot');
  });

  test('a deleted or damaged file is recreated, and the damaged one is kept', async () => {
    await sh(`rm $FILE; kubelab why $N node/node-1; eval "$(kubelab env $N)"; get_nodes
      echo 'users: [mine' >$FILE; kubelab why $N node/node-1; kubelab up $N; get_nodes`);
    assert.equal(await sh(`cat labs/${name}/pki/kubeconfig.damaged-*`), 'users: [mine');
    assert.equal(await sh('kubelab down $N >/dev/null; ls labs'), '');
  });
});

suite('a user whose kubectl is an alias for "minikube kubectl"', { timeout: 900_000 }, () => {
  const caller = new KindCaller('hollow');
  const profile = ownName('al');
  const sh = shellOf(caller, { K: 'minikube kubectl --', MINIKUBE_PROFILE: profile });
  const namespace = () => sh(`$K get serviceaccount default -o 'jsonpath={.metadata.namespace}'`);
  after(() => caller[Symbol.asyncDispose]());

  test("the namespace of the user's context applies, also after a restart", async () => {
    await sh(`kubelab minikube --install bin; minikube start --driver hollow
      kubectl config set-context --current --namespace kube-system`);
    assert.equal(await namespace(), 'kube-system');
    await sh('$K config set-context --current --namespace kube-public; minikube stop; minikube start');
    assert.equal(await namespace(), 'kube-public');
  });

  test("minikube's commands work with another user's context, and keep it", async () => {
    await sh(BECOME_ROBOT);
    assert.equal(await sh('$K auth can-i list nodes 2>/dev/null || true'), 'no');
    await sh(`minikube service list; minikube update-context; minikube profile ${profile}; minikube start`);
    assert.equal(await sh('kubectl config get-contexts -o name'), [profile, 'robot'].toSorted().join('\n'));
    assert.equal(await namespace(), 'kube-public');
  });

  test("the profile's cluster is used if the current context is for another one", async () => {
    await sh(`kubectl config set-cluster work --server https://127.0.0.1:1
      kubectl config set-context work --cluster work --namespace other; kubectl config use-context work`);
    assert.equal(await namespace(), 'kube-public');
  });

  test('update-context restores deleted entries under their names', async () => {
    await sh(`kubectl config delete-cluster ${profile}`);
    assert.equal(await namespace(), 'default');
    assert.equal(await sh('minikube update-context >/dev/null; kubectl config current-context'), profile);
    assert.equal(await namespace(), 'kube-public');
    await sh('rm config; $K get nodes; minikube update-context; get_nodes');
  });
});

test("kind's context keeps its namespace, and gets renewed credentials", { timeout: 900_000 }, async () => {
  await using caller = new KindCaller('hollow');
  const name = ownName('kc');
  const sh = shellOf(caller, { KIND_CLUSTER_NAME: name, N: `--name=kind-${name}` });
  await sh(
    'kubelab kind create cluster; kubectl config set-context --current --namespace dev; kubelab stop $N',
  );
  await expireCertificates(caller, `kind-${name}`);
  await sh(`kubelab start $N; get_nodes; rm labs/kind-${name}/kubeconfig; kubelab kind export kubeconfig`);
  assert.equal(await sh(`kubectl config view --minify -o 'jsonpath={..namespace}'`), 'dev');
  assert.equal(
    await sh(`kubectl config view --raw | grep -cF "$(base64 -w0 labs/kind-${name}/pki/kubeadm-admin.crt)"`),
    '1',
  );
});
