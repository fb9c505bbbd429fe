import { DEMO_MANAGER, DEMO_NAMESPACE, type DemoOffer, demoPath, HOLLOW_DEMO } from '@kubelab/ui-common/demo';
import { useEffect, useState } from 'preact/hooks';
import { LOOPBACK } from '../../../src/core/same-site.ts';
import type { WorkloadCount } from '../../../src/core/workloads.ts';
import { askJson, kube } from '../api/http.ts';
import { lab } from '../api/lab.ts';
import { moment } from '../api/moment.ts';
import { source } from '../api/source.ts';
import { useStore } from '../api/store.ts';
import { useCan } from '../api/use-can.ts';
import { isLessonNode } from '../lesson/lesson-node.ts';
import { Button } from '../shell/button.tsx';
import { forThisLab } from '../shell/command.tsx';
import { notifyDone, notifyOnError } from '../shell/notices.tsx';

/** The empty state of the board, with a button that starts the demo. */
export function FirstSteps() {
  const [isStarting, setStarting] = useState(false);
  const mayStart = useCan({ verb: 'create', resource: 'namespaces' }) === true;
  const isLive = useStore(moment) === undefined && mayStart;
  const members = useStore(lab)?.members;
  const start = () => {
    setStarting(true);
    notifyOnError(() => applyDemo().finally(() => setStarting(false)));
  };
  // Hide the demo in a lesson lab, because a lesson starts its own pods. Also hide it until the dashboard
  // knows whether this is a lesson lab.
  if (!isLive || members === undefined || members.some(isLessonNode)) return null;
  return (
    <section class="card demo">
      <p>
        <b>Nothing is running yet.</b>
        The demo is a small web application to experiment with: three pods behind an Ingress, and a counter
        with a persistent volume.
      </p>
      <Button class="is-main" disabled={isStarting} onClick={start}>
        Start the demo
      </Button>
    </section>
  );
}

/** Links to the demo application while it has pods in the lab. */
export function DemoCard({ workloads }: { readonly workloads: readonly WorkloadCount[] }) {
  const own = workloads.filter(({ namespace }) => namespace === DEMO_NAMESPACE);
  const isHollow = useStore(lab)?.driver === 'hollow';
  const isShown = useStore(moment) === undefined && !source.isReadOnly && own.length > 0;
  const [url, setUrl] = useState<string | undefined>();
  useEffect(() => {
    if (isShown) notifyOnError(async () => setUrl((await askJson<DemoOffer>('/demo')).url));
  }, [isShown]);
  if (!isShown) return null;
  const isServed = own.some(({ name, readyCount }) => name === 'front' && readyCount > 0);
  // The demo's host name resolves to the browser's machine, which is not the lab's if a proxy is in between.
  const access = !isHollow && (LOOPBACK.test(location.host) ? 'link' : 'forward');
  return (
    <section class="card demo">
      <p>
        <b>{isServed ? 'The demo is running.' : 'The demo is waiting for its pods.'}</b>
        {isHollow
          ? HOLLOW_DEMO
          : 'Open the demo next to the dashboard and kill a node to see requests fail and recover.'}{' '}
        {access === 'forward' && (
          <>
            <code>{forThisLab(`kubelab open svc/front -n ${DEMO_NAMESPACE} --forward`)}</code> gives it a port
            to forward.{' '}
          </>
        )}
        <code>{forThisLab('kubelab demo --remove')}</code> deletes it.
      </p>
      {isServed && access === 'link' && url !== undefined && (
        <a class="button is-main" href={url} target="_blank" rel="noreferrer">
          Open the demo
        </a>
      )}
    </section>
  );
}

/** The browser applies the objects itself, so that the user's own permissions are enforced. */
async function applyDemo(): Promise<void> {
  for (const object of (await askJson<DemoOffer>('/demo')).objects) {
    await kube(`${demoPath(object)}?fieldManager=${DEMO_MANAGER}&force=true`, {
      method: 'PATCH',
      type: 'application/apply-patch+yaml',
      body: object,
      isIdempotent: true,
    });
  }
  notifyDone('The demo was deployed.', 'kubelab demo');
}
