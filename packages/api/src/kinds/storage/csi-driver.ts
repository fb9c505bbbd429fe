import { duplicate, withPaths } from '../../field-errors.ts';
import type { CSIDriver } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { type Errors, immutable, optionalOneOf, tokenSeconds } from '../shared/checks.ts';
import { NONE, UNSET, withNameAndAge } from '../shared/table.ts';

export const csiDriverRules: KindRules<CSIDriver> = {
  allowsUnconditionalUpdate: false,
  applyDefaults: defaultCsiDriver,
  validate: validateCsiDriver,
  deletion: { answersWithObject: true },
  printer: withNameAndAge(
    [
      'Name',
      'AttachRequired:boolean',
      'PodInfoOnMount:boolean',
      'StorageCapacity:boolean',
      'TokenRequests',
      'RequiresRepublish:boolean',
      'Modes',
      'Age',
    ],
    ({ spec }) => [
      spec.attachRequired ?? true,
      spec.podInfoOnMount ?? false,
      spec.storageCapacity ?? false,
      (spec.tokenRequests ?? []).map(({ audience }) => audience).join(',') || UNSET,
      spec.requiresRepublish ?? false,
      (spec.volumeLifecycleModes ?? []).join(',') || NONE,
    ],
  ),
};

function defaultCsiDriver(driver: CSIDriver): void {
  const spec = driver.spec;
  if (spec === undefined) return;
  spec.attachRequired ??= true;
  spec.podInfoOnMount ??= false;
  spec.storageCapacity ??= false;
  spec.fsGroupPolicy ??= 'ReadWriteOnceWithFSType';
  spec.requiresRepublish ??= false;
  spec.seLinuxMount ??= false;
  if ((spec.volumeLifecycleModes ?? []).length === 0) spec.volumeLifecycleModes = ['Persistent'];
}

const FS_GROUP_POLICIES = ['File', 'None', 'ReadWriteOnceWithFSType'];
const LIFECYCLE_MODES = ['Persistent', 'Ephemeral'];

function* validateCsiDriver({ spec }: CSIDriver, old?: CSIDriver): Errors {
  yield* optionalOneOf('spec.fsGroupPolicy', spec.fsGroupPolicy, FS_GROUP_POLICIES);
  yield* validateTokenRequests(spec.tokenRequests ?? []);
  for (const mode of spec.volumeLifecycleModes ?? [])
    yield* optionalOneOf('spec.volumeLifecycleModes', mode, LIFECYCLE_MODES);
  if (old === undefined) return;
  // The misspelling `attachedRequired` is intentional, because upstream's error has it too.
  yield* immutable('spec.attachedRequired', spec.attachRequired, old.spec.attachRequired);
  yield* immutable('spec.volumeLifecycleModes', spec.volumeLifecycleModes, old.spec.volumeLifecycleModes);
}

function* validateTokenRequests(requests: NonNullable<CSIDriver['spec']['tokenRequests']>): Errors {
  const audiences = new Set<string>();
  for (const [{ audience = '', expirationSeconds: seconds }, at] of withPaths(
    requests,
    'spec.tokenRequests',
  )) {
    if (audiences.has(audience)) {
      yield duplicate(`${at}.audience`, audience);
      continue;
    }
    audiences.add(audience);
    if (seconds !== undefined) yield* tokenSeconds(`${at}.expirationSeconds`, seconds);
  }
}
