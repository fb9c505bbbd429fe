import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COMPOSE_KUBELAB, commandFor } from './commands.ts';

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
