/**
 * Creates or updates the objects of a manifest with server-side apply, and predicts the result with a dry
 * run.
 */
import type { DiscoveredResources } from '@kubelab/api/discovery';
import { fieldOf } from '@kubelab/inspect/recording';
import { type FieldChange, fieldChanges } from '../../../../src/core/field-changes.ts';
import { problemsOf } from '../../../../src/core/line-of-field.ts';
import { type ManifestObject, readManifest } from '../../../../src/core/manifest.ts';
import { type TextProblem, toYaml } from '../../../../src/core/yaml-text.ts';
import { ApiError, asApiError, askText } from '../../api/http.ts';
import { can } from '../../api/use-can.ts';
import { collectionPath, objectPath, readKinds } from '../kinds.ts';
import type { Target } from '../target.ts';
import { readText, valueOf, YAML } from './save-edit.ts';

export interface Step {
  readonly object: ManifestObject;
  /** Undefined if the manifest itself defines the kind, and has not been applied yet. */
  readonly target: Target | undefined;
  readonly effect: 'created' | 'configured' | 'unchanged';
  readonly changes: readonly FieldChange[];
  /** The UID of the existing object. */
  readonly uid?: unknown;
  /** The object of the manifest that has to exist before this one can be validated. */
  readonly needs?: ManifestObject;
}

export interface Result {
  readonly steps: readonly Step[];
  readonly problems: readonly TextProblem[];
}

const MANAGER = 'kubelab-dashboard';
/** A new CustomResourceDefinition is served, and a new namespace gets its ServiceAccount, after a moment. */
const SETTLING = { tries: 20, pauseMs: 500 };

/** The server does not have the object's kind. */
class UnknownKind extends Error {}

/** `namespace` is for the objects that name none. */
export async function dryRun(text: string, namespace: string): Promise<Result> {
  const { objects, problems } = readManifest(text);
  if (problems.length > 0) return { steps: [], problems };

  const types = await readKinds();
  const steps: Step[] = [];
  for (const object of objects) {
    try {
      const target = targetOf(object, namespace, types);
      if (steps.some((step) => object.name !== '' && isSame(step.target, target)))
        throw new Error('The manifest contains this object twice.');
      steps.push(await send(object, target, 'dry run'));
    } catch (error) {
      const needs = steps.find((step) => isMissing(step, object, error))?.object;
      if (needs === undefined) problems.push(...problemsFor(error, object, text));
      else steps.push({ object, target: undefined, effect: 'created', changes: [], needs });
    }
  }
  return { steps, problems };
}

/** Carries out the steps of a dry run, and stops at the first error. */
export async function apply(text: string, namespace: string, planned: readonly Step[]): Promise<Result> {
  const steps: Step[] = [];

  for (const step of planned)
    for (let tries = 1; ; tries++) {
      try {
        const target = step.target ?? targetOf(step.object, namespace, await readKinds());
        steps.push(await send(step.object, target, step));
        break;
      } catch (error) {
        const isEarly =
          error instanceof UnknownKind || /not found|could not find/.test(asApiError(error).message);
        if (step.needs === undefined || !isEarly || tries === SETTLING.tries)
          return { steps, problems: problemsFor(error, step.object, text) };
        await new Promise((resolve) => setTimeout(resolve, SETTLING.pauseMs));
      }
    }
  return { steps, problems: [] };
}

/** Describes what the steps would do to existing objects, so that two dry runs can be compared. */
export function updatesOf(steps: readonly Step[]): string {
  const updates = steps.filter(({ effect }) => effect === 'configured');
  return updates.map(({ uid, changes }) => toYaml([uid, changes])).join('');
}

async function send(object: ManifestObject, target: Target, planned: Step | 'dry run'): Promise<Step> {
  const { kind, namespace, name } = target;
  const isApplied = name !== '' && (await mayApply(target));
  const before = isApplied ? await readIfExists(objectPath(kind, namespace, name)) : undefined;
  const uid = fieldOf(fieldOf(before, 'metadata'), 'uid');
  if (planned !== 'dry run' && uid !== planned.uid)
    throw new Error('Another client has just created or deleted this object. Check the manifest again.');

  const query = `fieldManager=${MANAGER}&fieldValidation=Strict${planned === 'dry run' ? '&dryRun=All' : ''}`;
  const body = toYaml({
    ...object.value,
    metadata: { ...(object.value.metadata as object), namespace, uid },
  });
  const answer = await (isApplied
    ? askText(`/k8s${objectPath(kind, namespace, name)}?${query}&force=true`, {
        method: 'PATCH',
        type: 'application/apply-patch+yaml',
        accept: YAML,
        body,
      })
    : askText(`/k8s${collectionPath(kind, namespace)}?${query}`, {
        method: 'POST',
        type: YAML,
        accept: YAML,
        body,
      }));

  const after = valueOf(answer);
  if (before === undefined) {
    const given = planned === 'dry run' ? name : String(fieldOf(fieldOf(after, 'metadata'), 'name'));
    return { object, target: { ...target, name: given }, effect: 'created', changes: [] };
  }
  // A controller may have written the status between the two requests.
  const isStatus = ({ field }: FieldChange) =>
    kind.subresources.includes('status') && /^status\b/.test(field);
  const changes = fieldChanges(before, after).filter((change) => !isStatus(change));
  return { object, target, effect: changes.length === 0 ? 'unchanged' : 'configured', changes, uid };
}

/** A user who may not read and patch an object can still create it. */
async function mayApply({ kind: { group, resource }, namespace, name }: Target): Promise<boolean> {
  const answers = await Promise.all(
    ['get', 'patch'].map((verb) => can({ verb, group, resource, namespace, name })),
  );
  return answers.every(Boolean);
}

function readIfExists(path: string): Promise<unknown> {
  return readText(path).then(valueOf, (error: unknown) => {
    if (error instanceof ApiError && error.code === 404) return undefined;
    throw error;
  });
}

/** Whether `error` only says that the object of an earlier step does not exist yet. */
function isMissing({ object: earlier, effect }: Step, object: ManifestObject, error: unknown): boolean {
  if (effect === 'unchanged') return false;
  if (!(error instanceof UnknownKind))
    return effect === 'created' && asApiError(error).message.includes(`"${earlier.name}" not found`);

  const { spec } = earlier.value;
  return (
    fieldOf(fieldOf(spec, 'names'), 'kind') === object.kind &&
    fieldOf(spec, 'group') === object.apiVersion.split('/')[0]
  );
}

function isSame(a: Target | undefined, b: Target): boolean {
  const keyOf = ({ kind, namespace, name }: Target) => [kind.group, kind.resource, namespace, name].join('/');
  return a !== undefined && keyOf(a) === keyOf(b);
}

function problemsFor(
  error: unknown,
  { kind, name, document, line }: ManifestObject,
  text: string,
): TextProblem[] {
  const { message, status } = asApiError(error);
  return problemsOf({ message, causes: status?.details?.causes }, text, document).map((problem) => ({
    line: problem.line ?? line,
    text: `${kind} ${name}: ${problem.text}`,
  }));
}

function targetOf(
  object: ManifestObject,
  namespace: string,
  { allVersions, failures }: DiscoveredResources,
): Target {
  const { apiVersion, name } = object;
  const kind = allVersions.find((each) => each.apiVersion === apiVersion && each.kind === object.kind);
  if (kind !== undefined)
    return { kind, name, namespace: kind.namespaced ? (object.namespace ?? namespace) : undefined };

  const failure = failures.find(({ groupVersion }) => groupVersion === apiVersion);
  if (failure !== undefined) throw new Error(`${apiVersion} could not be read: ${failure.message}`);
  const other = allVersions.find((each) => each.kind === object.kind);
  const hint = other === undefined ? '' : ` It has one in ${other.apiVersion}.`;
  throw new UnknownKind(`The cluster has no kind ${object.kind} in ${apiVersion}.${hint}`);
}
