import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COMPOSE_KUBELAB, commandFor, commandsFor } from './commands.ts';

test('a command names its lab, unless that is the default one', () => {
  const shop = { lab: 'shop', launcher: './kubelab' };
  assert.equal(commandFor(shop, 'kubelab reset a'), './kubelab reset a --name shop');
  assert.equal(commandFor(shop, 'kubelab ssh n -- ls -- a'), './kubelab ssh n --name shop -- ls -- a');
  assert.equal(commandFor(shop, 'kubectl cordon n'), './kubelab kubectl --name shop cordon n');
  assert.equal(commandFor({ lab: 'lab', launcher: 'kubelab' }, 'kubelab reset a'), 'kubelab reset a');
  assert.equal(commandFor(shop, 'etcdctl endpoint status'), 'etcdctl endpoint status');
});

test('under Compose, a command runs in a container', () => {
  const compose = { lab: 'lab', launcher: COMPOSE_KUBELAB };
  assert.equal(commandFor(compose, 'kubelab reset a'), 'docker compose run --rm kubelab reset a');
  assert.equal(commandFor(compose, 'kubelab up --nodes 1'), 'docker compose up -d node-4');
  assert.equal(commandFor(compose, 'kubelab down'), 'docker compose down -v');
  assert.equal(commandFor(compose, 'kubectl cordon n'), 'docker compose run --rm kubectl cordon n');
  assert.equal(
    commandFor(compose, "kubectl apply -f - <<'EOF'\na: b\nEOF"),
    "docker compose run --rm -T kubectl apply -f - <<'EOF'\na: b\nEOF",
  );
});

test('every command of a pipeline or a list acts on the lab, and quoted text stays as it is', () => {
  const shop = { lab: 'shop', launcher: 'kubelab' };
  assert.equal(
    commandsFor(shop, 'kubectl get a -o json | kubectl replace --force -f - && kubelab status'),
    'kubelab kubectl --name shop get a -o json | kubelab kubectl --name shop replace --force -f - && kubelab status --name shop',
  );
  assert.equal(
    commandsFor({ lab: 'lab', launcher: COMPOSE_KUBELAB }, `echo '{"a":"b"}' | kubectl create -f -`),
    `echo '{"a":"b"}' | docker compose run --rm -T kubectl create -f -`,
  );

  for (const command of [
    `kubectl exec a -- sh -c 'echo it'\\''s | kubectl x' "a && kubectl y"`,
    "kubectl apply -f - <<'EOF'\na: b | kubectl x\nEOF",
  ])
    assert.equal(commandsFor(shop, command), commandFor(shop, command));
});

test('under Compose, advice never acts on another lab than it names, and never loses flags', () => {
  const compose = { lab: 'lab', launcher: COMPOSE_KUBELAB };
  assert.equal(commandFor(compose, 'kubelab down --name lab'), 'docker compose down -v');
  assert.equal(commandFor(compose, 'kubelab up --name lab'), 'docker compose up -d');
  for (const words of ['down --name lab2', 'up --like kubeadm --name kubeadm', 'up --nodes 1 --etcd 1'])
    assert.equal(commandFor(compose, `kubelab ${words}`), `./kubelab ${words}`);
});
