import { type TraceRingPart, TRACES_PATH } from '@kubelab/api/trace';
import { harmless } from '@kubelab/component-base/errors';
import type { TraceData } from '@kubelab/inspect/trace';
import { type DriverLab, loggedResets } from '@kubelab/lab';
import { SESSION_NAME } from '@kubelab/ui-common/channel';
import { adminClient } from '../cluster/clients.ts';
import { localDashboardUrl } from '../cluster/dashboard-url.ts';

const ENTER_MS = 5000;
const ANSWER_MS = 20_000;

/**
 * Reads the lab's traces. The dashboard collects them, because with some drivers the host cannot reach each
 * API server.
 */
export async function readTraces(lab: DriverLab): Promise<TraceData> {
  const nothing = {
    steps: [],
    cursor: '',
    missing: ['Neither the dashboard nor an API server returned traces.'],
  };
  const data =
    (await fromDashboard(lab).catch(harmless('an API server is asked instead'))) ??
    (await fromBalancer(lab).catch(harmless('the result says that traces are missing'))) ??
    nothing;
  return { ...data, resets: await loggedResets(lab.folder.images) };
}

async function fromDashboard(lab: DriverLab): Promise<TraceData> {
  const address = (await localDashboardUrl(lab)) ?? '';
  const entered = await fetch(address, { signal: AbortSignal.timeout(ENTER_MS) });
  await entered.arrayBuffer();
  const answer = await fetch(new URL('/traces', address), {
    headers: { [SESSION_NAME]: entered.headers.get(SESSION_NAME) ?? '' },
    signal: AbortSignal.timeout(ANSWER_MS),
  });
  if (!answer.ok) throw new Error(`the dashboard returned ${answer.status}`);
  return (await answer.json()) as TraceData;
}

async function fromBalancer(lab: DriverLab): Promise<TraceData> {
  using client = await adminClient(lab);
  const { steps } = await client.raw<TraceRingPart>('get', TRACES_PATH);
  const missing = ['The dashboard is not responding, so only one API server was queried.'];
  return { steps: steps.map((step) => ({ ...step, server: 'apiserver' })), cursor: '', missing };
}
