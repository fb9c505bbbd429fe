import { duplicate, invalid, ratcheted, withPaths } from '../../field-errors.ts';
import type { CSIDriver } from '../../generated/types.ts';
import { semanticEqual } from '../../helpers/semantic-equal.ts';
import type { KindRules } from '../../kind-rules.ts';
import { type Errors, immutable, optionalOneOf, tokenSeconds, unchanged } from '../shared/checks.ts';
import { NONE, UNSET, withNameAndAge } from '../shared/table.ts';

export const csiDriverRules: KindRules<CSIDriver> = {
  allowsUnconditionalUpdate: false,
  applyDefaults: defaultCsiDriver,
  desiredState: ({ spec }) => spec,
  // A CSIDriver has no generation until its spec first changes.
  prepareForCreate: ({ metadata }) => {
    delete metadata.generation;
  },
  validate: validateCsiDriver,
  warnings: tokenWarnings,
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
  spec.preventPodSchedulingIfMissing ??= false;
  if ((spec.volumeLifecycleModes ?? []).length === 0) spec.volumeLifecycleModes = ['Persistent'];
}

const FS_GROUP_POLICIES = ['File', 'None', 'ReadWriteOnceWithFSType'];
const LIFECYCLE_MODES = ['Persistent', 'Ephemeral'];

function* validateCsiDriver({ spec }: CSIDriver, old?: CSIDriver): Errors {
  yield* optionalOneOf('spec.fsGroupPolicy', spec.fsGroupPolicy, FS_GROUP_POLICIES);
  yield* validateTokenRequests(spec.tokenRequests ?? []);
  for (const mode of spec.volumeLifecycleModes ?? [])
    yield* optionalOneOf('spec.volumeLifecycleModes', mode, LIFECYCLE_MODES);
  yield* ratcheted(validateKubeletSettings(spec));
  if (old === undefined) return;
  yield* immutable('spec.attachRequired', spec.attachRequired, old.spec.attachRequired);
  yield* unchanged('spec.volumeLifecycleModes', spec.volumeLifecycleModes, old.spec.volumeLifecycleModes);
}

const UPDATE_PERIOD_SECONDS_MIN = 10;

function* validateKubeletSettings(spec: CSIDriver['spec']): Errors {
  const { nodeAllocatableUpdatePeriodSeconds: period, serviceAccountTokenInSecrets: inSecrets } = spec;
  if (period !== undefined && period < UPDATE_PERIOD_SECONDS_MIN) {
    const why = `must be greater than or equal to ${UPDATE_PERIOD_SECONDS_MIN} seconds`;
    yield invalid('spec.nodeAllocatableUpdatePeriodSeconds', period, why);
  }
  if (inSecrets !== undefined && !spec.tokenRequests?.length) {
    const why = 'serviceAccountTokenInSecrets is set but no tokenRequests are specified';
    yield invalid('spec.serviceAccountTokenInSecrets', inSecrets, why);
  }
}

function* tokenWarnings({ spec }: CSIDriver, old?: CSIDriver): Iterable<string> {
  if (!spec.tokenRequests?.length || spec.serviceAccountTokenInSecrets !== undefined) return;
  if (semanticEqual(spec.tokenRequests, old?.spec.tokenRequests)) return;
  const advice = 'set to true to prevent possible logging of tokens in volume attributes';
  yield `spec.serviceAccountTokenInSecrets is unset; if supported by this CSI driver, ${advice}`;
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
