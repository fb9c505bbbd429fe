import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { suite, test } from 'node:test';
import { routeScript } from '../in-container/host-routes.ts';
import { coveringRoutesCommand, hasLabRoute, otherRouteIn, unlessCovered } from './other-routes.ts';

const skip =
  spawnSync('unshare', ['--net', 'ip', 'link']).status !== 0 && 'network namespaces need root and ip';

const RANGE = '10.96.0.0/16';
const ADD = routeScript([RANGE], {
  member: 'node-1',
  state: 'running',
  address: '172.18.0.3',
  gateway: '172.18.0.1',
});

/**
 * Runs the steps in a new network namespace with the interfaces `lab` and `vpn`. Returns the routes that
 * cover `range`.
 */
function routesAfter(steps: readonly string[], range = RANGE): string {
  const script = `ip link add lab type veth peer name vpn
    ip address add 172.18.0.1/16 dev lab; ip link set lab up; ip link set vpn up
    { ${steps.join('\n')}; } >/dev/null
    ${coveringRoutesCommand(range).join(' ')}`;
  return execFileSync('unshare', ['--net', 'sh', '-ec', script], { encoding: 'utf8' });
}

suite("a lab's routes and the host's other routes", { skip }, () => {
  const company = 'ip route add 10.0.0.0/8 dev vpn';

  test('a range that another route covers gets no route, and loses the one that it had', () => {
    for (const steps of [
      [company, ADD],
      [ADD, company, ADD],
    ]) {
      const listed = routesAfter(steps);
      assert.deepEqual([hasLabRoute(listed), otherRouteIn(listed)], [false, '10.0.0.0/8 dev vpn scope link']);
    }
  });

  const noBusybox = spawnSync('busybox', ['ip', 'link']).status !== 0 && 'busybox is not installed';

  test("the route is also removed with BusyBox's ip, which an image built offline has", {
    skip: noBusybox,
  }, () => {
    assert.ok(!hasLabRoute(routesAfter([ADD, company, `(ip() { busybox ip "$@"; }; ${ADD})`])));
  });

  test('the same holds for IPv6', () => {
    const range = 'fd00:10:96::/112';
    const add = unlessCovered(range, 10_007, `ip route replace ${range} dev lab metric 10007`);
    assert.ok(hasLabRoute(routesAfter([add], range)));
    assert.ok(!hasLabRoute(routesAfter([add, 'ip route add fc00::/7 dev vpn', add], range)));
  });

  test("a default route, a full tunnel, a part of the range and another lab's route do not count", () => {
    for (const route of [
      'default',
      '0.0.0.0/1',
      '10.96.0.0/24',
      '10.96.0.0/12 metric 10001',
      `${RANGE} metric 10001`,
    ]) {
      const listed = routesAfter([`ip route add ${route} dev vpn`, ADD]);
      assert.match(listed, /via 172\.18\.0\.3 /, route);
      assert.equal(otherRouteIn(listed), undefined, route);
    }
  });

  test("removing a lab's route leaves other labs' routes alone", () => {
    assert.match(routesAfter([`ip route add ${RANGE} dev lab metric 10001`, company, ADD]), /metric 10001/);
  });
});
