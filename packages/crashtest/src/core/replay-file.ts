/** The format of the file that is passed to `--replay`. */
import { attempt } from '@kubelab/component-base';
import { type Fault, FAULT_TYPES, faultType } from './faults/index.ts';
import type { Moment } from './run.ts';
import type { Symptom } from './symptom.ts';

export const REPLAY_FORMAT = 1;

/** What the user asked to test. */
export interface Subject {
  readonly operator: readonly string[];
  readonly manifests?:
    | {
        readonly sources: readonly string[];
        /**
         * The manifests that were read from standard input, if one of the sources is `-`. Only old files have
         * them.
         */
        readonly stdin?: string | undefined;
        readonly deployment?: string | undefined;
        readonly hostNetwork?: boolean | undefined;
      }
    | undefined;
  readonly setup?: string | undefined;
  readonly workload: string;
  readonly check?: string | undefined;
  readonly invariants?: readonly string[] | undefined;
  readonly ignore: readonly string[];
}

/** What the finding looked like when the file was written. */
export interface Recorded {
  readonly summary?: string | undefined;
  /** The main symptom. Files from before version 0.3.0 do not have it. */
  readonly symptom?: Symptom | undefined;
}

export interface Replay extends Subject {
  readonly fault: Fault;
  /** The options for the lab and for timeouts, by flag name. */
  readonly options: {
    readonly config?: string | undefined;
    readonly driver?: string | undefined;
    readonly settle?: number | undefined;
  };
}

export function replayText(replay: Replay, summary: string, symptom?: Symptom): string {
  // Piped manifests are left out, because they often contain Secrets and passwords.
  const manifests = replay.manifests && { ...replay.manifests, stdin: undefined };
  const file = { kind: 'CrashtestReplay', format: REPLAY_FORMAT, summary, symptom, ...replay, manifests };
  return `${JSON.stringify(file, undefined, 2)}\n`;
}

/** Parses a replay file. Throws a descriptive error if the file is invalid. */
export function parseReplay(text: string): Replay & { readonly recorded: Recorded } {
  const file = (attempt(() => JSON.parse(text) as unknown) ?? {}) as Partial<Replay> &
    Recorded & {
      kind?: unknown;
      format?: unknown;
    };
  if (file.kind !== 'CrashtestReplay') throw new Error('it is not a replay.json from a crashtest report');
  if (file.format !== REPLAY_FORMAT)
    throw new Error(
      `it has format ${JSON.stringify(file.format)}, and this kubelab reads format ${REPLAY_FORMAT}`,
    );
  const { operator, manifests, setup, workload, check, invariants = [], ignore = [], fault, options } = file;
  const { config, driver, settle } = options ?? {};
  const isText = (value: unknown) => typeof value === 'string';
  const isList = (value: unknown) => Array.isArray(value) && value.every(isText);
  if (
    operator === undefined ||
    workload === undefined ||
    !isList(operator) ||
    !isList(ignore) ||
    (manifests !== undefined &&
      !(isList(manifests?.sources) && isList([manifests.stdin ?? '', manifests.deployment ?? '']))) ||
    !isList(invariants) ||
    !isList([workload, setup ?? '', check ?? '', config ?? '', driver ?? '']) ||
    typeof (settle ?? 0) !== 'number'
  )
    throw new Error('its commands or options are missing or invalid');
  if (!isFault(fault)) throw new Error('its "fault" field is missing or invalid');
  const { summary, symptom } = file;
  if (
    !isText(summary ?? '') ||
    (symptom !== undefined &&
      !isList([symptom?.type, symptom?.message, symptom?.object ?? '', symptom?.field ?? '']))
  )
    throw new Error('its "summary" or "symptom" field is invalid');
  return {
    recorded: { summary, symptom },
    operator,
    ...(manifests && { manifests }),
    setup,
    workload,
    check,
    invariants,
    ignore,
    fault,
    options: { config, driver, settle },
  };
}

function isFault(fault: Fault | undefined): fault is Fault {
  if (!FAULT_TYPES.some((type) => type === fault?.type) || fault === undefined || !isMoment(fault.at))
    return false;
  return faultType(fault.type).isValid?.(fault) ?? (!('until' in fault) || isMoment(fault.until));
}

function isMoment(moment: Moment | undefined): boolean {
  return (
    [moment?.resource, moment?.object, moment?.fields].every((text) => typeof text === 'string') &&
    ['create', 'update', 'delete', 'finalize'].includes(moment?.action ?? '') &&
    Number.isInteger(moment?.nth)
  );
}
