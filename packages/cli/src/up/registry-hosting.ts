/** Advertises the lab's registry to tools such as Tilt, in the ConfigMap that KEP-1755 defines. */
import type { DriverLab } from '@kubelab/lab';
import { createObject, patchObject, readApiText } from '@kubelab/lab/api';
import { describeLab, hasKindObjects, membersOf } from '@kubelab/lab/plan';

const COLLECTION = '/api/v1/namespaces/kube-public/configmaps';
const NAME = 'local-registry-hosting';
const KEY = 'localRegistryHosting.v1';
/** Holds the text that kubelab wrote, so that a user's edit can be told from a port that has changed. */
const WRITTEN = 'kubelab.dev/registry-hosting';

interface Found {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> };
  readonly data?: Readonly<Record<string, string>>;
}

/**
 * Creates or updates the ConfigMap, unless the user has put another registry there. Scripts for kind write
 * their own.
 */
export async function advertiseRegistry(lab: DriverLab): Promise<void> {
  const port = membersOf(lab.plan, 'images')[0]?.published.registry;
  if (port === undefined || !describeLab(lab.plan).hasContainers || hasKindObjects(lab.plan)) return;
  const text = `host: "localhost:${port}"\n`;
  // Exports skip objects with this label.
  const labels = { 'kubernetes.io/bootstrapping': 'true' };
  const wanted = {
    metadata: { name: NAME, labels, annotations: { [WRITTEN]: text } },
    data: { [KEY]: text },
  };
  const listed = await readApiText(lab, `${COLLECTION}?fieldSelector=metadata.name=${NAME}`);
  const [found] = (JSON.parse(listed) as { readonly items: readonly Found[] }).items;
  if (found === undefined) return createObject(lab, COLLECTION, wanted);
  const written = found.metadata.annotations?.[WRITTEN];
  if (written !== undefined && written !== text && written === found.data?.[KEY])
    await patchObject(lab, `${COLLECTION}/${NAME}`, wanted);
}
