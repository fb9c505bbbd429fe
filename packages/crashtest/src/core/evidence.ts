/**
 * Formats a failing run and a baseline run side by side: their objects, and the operator's requests around
 * the time of the fault.
 */
import { yamlLibrary } from '@kubelab/api/server';
import type { Cleaner } from '@kubelab/inspect/recording';
import type { Baseline } from './checks.ts';
import type { Evidence } from './findings.ts';
import { Outcome } from './outcome.ts';
import { cleanerOf } from './redact.ts';
import type { Request, Run } from './run.ts';
import { aligned, columns, type Row, unified } from './side-by-side.ts';
import type { Symptom } from './symptom.ts';
import { targetText } from './words.ts';

const OBJECTS_MAX = 5;
const ROWS = { before: 12, after: 60 };
const FAULT_LINE = '*** the fault begins ***';
const VERBS: Record<string, string> = { POST: 'create', PUT: 'update' };

export function compareRuns(
  { outcomes, naming, ignores }: Baseline,
  run: Run,
  symptoms: readonly Symptom[],
): Pick<Evidence, 'comparison' | 'failedWrites'> {
  const trial = new Outcome(run, naming, ignores);
  const usual = outcomes[0] ?? trial;
  const cleaner = cleanerOf([usual.run, run]);
  const ids = [...new Set(symptoms.flatMap(({ object }) => object ?? []))].slice(0, OBJECTS_MAX);
  const objects = ids.flatMap((id) => [
    '',
    `@@ ${id}`,
    ...unified(yamlOf(usual, id, cleaner), yamlOf(trial, id, cleaner)),
  ]);

  const rows = alignedRequests(requestLines(usual), requestLines(trial));
  const at = rows.findIndex(([, right]) => right === FAULT_LINE);
  const shown = rows.slice(Math.max(0, at - ROWS.before), at + ROWS.after);
  const requests = columns([['UNDISTURBED', 'WITH THE FAULT'], ...shown]);
  if (rows.length > at + ROWS.after) requests.push(` and ${rows.length - at - ROWS.after} more`);

  const failuresOf = (outcome: Outcome, fromMs: number) =>
    (outcome.run.requests ?? [])
      .filter(({ code = 0, atMs }) => code >= 400 && atMs >= fromMs)
      .map((request) => [requestText(outcome, request), request.resource] as const);
  const usualFailures = new Map(outcomes.flatMap((outcome) => failuresOf(outcome, 0)));
  return {
    comparison: ["@@ The operator's requests around the fault", ...requests, ...objects].join('\n'),
    failedWrites: [...new Map(failuresOf(trial, run.faultMs ?? 0))].flatMap(([text, resource]) =>
      usualFailures.has(text) ? [] : [{ resource, text }],
    ),
  };
}

/** Formats as YAML the last state of each object that had this id during the run. */
function yamlOf(outcome: Outcome, id: string, cleaner: Cleaner): string[] {
  const final = outcome.objects.get(id) ?? [];
  const states = [...outcome.stepsOf(id).map(({ change }) => change.object), ...final];
  return [...new Map(states.map((object) => [object.metadata.uid, object])).values()]
    .slice(0, OBJECTS_MAX)
    .flatMap((object) => {
      const {
        managedFields: _,
        resourceVersion: __,
        creationTimestamp: ___,
        uid,
        ...metadata
      } = object.metadata;
      const text = yamlLibrary().stringify(
        { ...cleaner.clean({ ...object, metadata }) },
        { aliasDuplicateObjects: false, lineWidth: 0 },
      );
      const exists = final.some((one) => one.metadata.uid === uid);
      return [exists ? '# exists at the end' : '# was deleted', ...text.trimEnd().split('\n')];
    });
}

interface RequestLine {
  readonly text: string;
  count: number;
}

/**
 * Formats the operator's requests. Consecutive list requests (as at startup) are merged into one line. A
 * request that is repeated before any other request has changed something is shown once, with a count.
 */
function requestLines(outcome: Outcome): RequestLine[] {
  const { requests = [], faultMs = Infinity } = outcome.run;
  const lines: RequestLine[] = [];
  const add = (part: readonly Request[]) => {
    let listed = new Set<string>();
    const recent = new Map<string, RequestLine>();
    for (const request of part) {
      if (request.verb === 'list') {
        if (listed.size > 0) lines.pop();
        listed.add(request.resource.split('.')[0] ?? '');
        lines.push({
          text: `list ${listed.size > 3 ? `${listed.size} kinds` : [...listed].sort().join(', ')}`,
          count: 1,
        });
        continue;
      }
      const text = requestText(outcome, request);
      const known = recent.get(text);
      if (known !== undefined) {
        known.count++;
        continue;
      }
      const line = { text, count: 1 };
      if (request.change !== undefined) recent.clear();
      recent.set(text, line);
      lines.push(line);
      listed = new Set();
    }
  };
  add(requests.filter(({ atMs }) => atMs <= faultMs));
  if (faultMs < Infinity) lines.push({ text: FAULT_LINE, count: 1 });
  add(requests.filter(({ atMs }) => atMs > faultMs));
  return lines;
}

/** Aligns the requests of two runs regardless of their counts, and then adds the counts. */
function alignedRequests(left: readonly RequestLine[], right: readonly RequestLine[]): Row[] {
  const [lefts, rights] = [left.values(), right.values()];
  const shown = ({ value }: IteratorResult<RequestLine, undefined>) =>
    value && (value.count > 1 ? `${value.text} ×${value.count}` : value.text);
  return aligned(
    left.map(({ text }) => text),
    right.map(({ text }) => text),
  ).map(([usual, own]) => [usual && shown(lefts.next()), own && shown(rights.next())]);
}

/**
 * Describes a request, for example "update status.phase of Database db" or "create Secret db-tls again: 409".
 */
export function requestText({ steps, run }: Outcome, request: Request): string {
  const { resource, namespace = 'default', name, subresource, code, change } = request;
  const verb = VERBS[request.verb] ?? request.verb.toLowerCase();
  const own = change && steps.find((step) => step.change === change);
  if (own !== undefined) return `${verb} ${targetText({ ...own.moment, nth: 1 })}`;
  const known = steps.find(
    ({
      change: {
        resource: other,
        object: { metadata },
      },
    }) => other === resource && metadata.name === name && (metadata.namespace ?? namespace) === namespace,
  );
  const id =
    known?.moment.object ??
    `${run.kinds.get(resource) ?? resource} ${namespace === 'default' ? '' : `${namespace}/`}${name ?? '*'}`;
  const text = `${verb} ${subresource === '' ? '' : `${subresource} of `}${id}`;
  if (code === undefined) return text;
  return code < 400
    ? `${text} (no change)`
    : `${text}${verb === 'create' && code === 409 ? ' again' : ''}: ${code}`;
}
