/**
 * Debian's Prometheus watches a lab while faults are injected. Each fault must move the metrics that an
 * operator watches.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type ClientHttp2Session, connect } from 'node:http2';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { TestLab } from '../support/lab.ts';
import { NO_PROMETHEUS, TestPrometheus } from '../support/prometheus.ts';

const WAIT_MS = 180_000;
const SESSIONS = 6;
const STREAMS = 90;
const WAVES_MAX = 20;

suite('faults in the metrics', { skip: NO_PROMETHEUS, timeout: 1_200_000 }, () => {
  const lab = new TestLab('metric-faults');
  const prometheus = new TestPrometheus(lab);
  /** Waits until a PromQL expression has a result. */
  const holds = (query: string) =>
    eventually(query, async () => (await prometheus.query(query))[0], WAIT_MS, 1000);
  const valueOf = async (query: string) => Number((await holds(query)).value[1]);

  before(async () => {
    const size = ['--etcd', '3', '--apiservers', '1', '--nodes', '2', '--timings', 'light'];
    const seats = ['max-requests-inflight=20', 'max-mutating-requests-inflight=10'].map(
      (flag) => `--apiserver-arg=${flag}`,
    );
    await lab.ok(['up', '--driver', 'hollow', '--wait', '8m', ...size, ...seats], { timeoutMs: 600_000 });
    await prometheus.start();
    await holds('count(up{job=~"apiserver|etcd|kubelet"} == 1) == 6');
  });
  after(async () => {
    prometheus.stop();
    await lab.remove();
  });

  test('a killed node stops being scraped, and the controller manager counts it as unhealthy', async () => {
    await holds('sum(node_collector_unhealthy_nodes_in_zone) == 0');
    const evictions = await valueOf('sum(node_collector_evictions_total)');
    await lab.ok(['kill', 'node-2']);
    await holds('sum(up{job="kubelet"}) == 1');
    await holds('sum(node_collector_unhealthy_nodes_in_zone) == 1');
    await holds(`sum(node_collector_evictions_total) > ${evictions}`);
  });

  test('a killed scheduler leaves no leader, and after its restart the waiting pod is counted', async () => {
    const leaders = 'sum(leader_election_master_status{job="scheduler"})';
    const schedulers = (await lab.status()).members
      .map(({ name }) => name)
      .filter((name) => name.startsWith('scheduler-'));
    await holds(`${leaders} == 1`);
    await lab.ok(['kill', ...schedulers]);
    await holds('absent(up{job="scheduler"} == 1)');
    await holds(`absent(${leaders})`);
    await lab.kubectlOk(['run', 'web', '--image=web']);
    await lab.ok(['start', ...schedulers], { timeoutMs: WAIT_MS });
    await holds(`${leaders} == 1`);
    await holds('sum(scheduler_pod_scheduling_sli_duration_seconds_count) == 1');
    await holds('sum(kubelet_pod_start_duration_seconds_count) == 1');
  });

  test('when the etcd leader is killed, the others report a leader change and a missing peer', async () => {
    await holds('sum(etcd_network_active_peers) == 6');
    const { instance = '' } = (await holds('etcd_server_is_leader == 1')).metric;
    const changes = `sum(etcd_server_leader_changes_seen_total{instance!="${instance}"})`;
    const earlier = await valueOf(changes);
    await lab.ok(['kill', `etcd-${prometheus.configuredTargets('etcd').indexOf(instance) + 1}`]);
    await holds(`up{instance="${instance}"} == 0`);
    await holds(`${changes} >= ${earlier + 2}`);
    await holds('sum(etcd_network_active_peers) == 2');
    await holds('sum(etcd_server_has_leader) == 2');
  });

  test("a flood makes the flooder's requests wait, and then get 429", async (t) => {
    const flow = (name: string) => `sum(apiserver_flowcontrol_${name}{flow_schema="service-accounts"})`;
    const waited = await valueOf(flow('request_wait_duration_seconds_sum'));
    assert.deepEqual(await prometheus.query(flow('rejected_requests_total')), []);
    await lab.kubectlOk([
      'create',
      'rolebinding',
      'flooder',
      '--clusterrole=edit',
      '--serviceaccount=default:default',
    ]);
    const token = (await lab.kubectlOk(['create', 'token', 'default'])).trim();
    const url = `https://${prometheus.configuredTargets('apiserver')[0]}`;
    const sessions = Array.from({ length: SESSIONS }, () => connect(url, { rejectUnauthorized: false }));
    t.after(() => sessions.forEach((session) => session.destroy()));
    let rejected = 0;
    for (let wave = 0; wave < WAVES_MAX && rejected === 0; wave++) {
      const codes = sessions.flatMap((session) =>
        Array.from({ length: STREAMS }, () => createConfigMap(session, token)),
      );
      rejected += (await Promise.all(codes)).filter((code) => code === 429).length;
    }
    assert.ok(rejected > 0, 'the flood was too weak');
    await holds(`${flow('request_wait_duration_seconds_sum')} > ${waited}`);
    await holds(`${flow('rejected_requests_total')} >= ${rejected}`);
    for (const name of ['apiserver_request_total', 'apiserver_request_terminations_total'])
      await holds(`sum(${name}{resource="configmaps",verb="POST",code="429"}) == ${rejected}`);
  });
});

async function createConfigMap(session: ClientHttp2Session, token: string): Promise<number> {
  const stream = session.request({
    ':method': 'POST',
    ':path': '/api/v1/namespaces/default/configmaps',
    authorization: `Bearer ${token}`,
    'content-type': 'application/json',
  });
  stream.end(JSON.stringify({ metadata: { generateName: 'flood-' } })).resume();
  const [headers] = (await once(stream, 'response')) as [{ ':status': number }];
  return headers[':status'];
}
