import { errors } from '@kubelab/api';
import { TRACE_LIMITS, TRACES_PATH, type TraceRingPart, type TraceStep } from '@kubelab/api/trace';
import { attempt, type Clock } from '@kubelab/component-base';
import { type Authorizer, permission } from '../contracts/authorizer.ts';
import { noteOf, textOf } from '../core/trace-note.ts';
import type { User } from '../core/user.ts';
import { jsonBody } from '../respond/body.ts';
import type { TraceRing } from '../trace/ring.ts';
import type { NonResourceRoute } from './handler.ts';

const SERVICES = { group: '', resource: 'services', kind: 'Service' } as const;

/**
 * Returns the `/debug/traces` route. Reading traces requires the `get` permission on this path.
 *
 * kube-proxy needs the `post` permission to report its work here, because that work causes no API writes that
 * could be traced.
 */
export function traceRoute(ring: TraceRing, authorizer: Authorizer, clock: Clock): NonResourceRoute {
  return {
    path: TRACES_PATH,
    takesPost: true,
    async handle(request, _info, user) {
      if (request.method !== 'POST') return jsonBody(200, await read(request.query.get('since') ?? '', user));
      const text = Buffer.from(await request.body()).toString();
      const posted = attempt<unknown>(() => JSON.parse(text));
      if (!Array.isArray(posted) || posted.length > TRACE_LIMITS.notes)
        throw errors.badRequest(`the request body must be a list of at most ${TRACE_LIMITS.notes} notes`);
      for (const note of posted.map(noteOf)) {
        if (note?.service === undefined) continue;
        const { service, ...rest } = note;
        const reporter = { user: textOf(user.name) ?? '', atMs: clock.now() };
        ring.add({ verb: 'report', ...SERVICES, ...service, ...reporter, note: rest });
      }
      return jsonBody(200, {});
    },
  };

  /** TRACE-4: returns only the steps for objects that the user is allowed to list. */
  async function read(since: string, user: User): Promise<TraceRingPart> {
    const { steps: all, cursor } = ring.since(since);
    const verdicts = new Map<string, boolean>();
    const steps: TraceStep[] = [];
    for (const step of all) {
      const { group, resource, namespace = '' } = step;
      const key = `${group}/${resource}/${namespace}`;
      if (!verdicts.has(key)) {
        const { allowed } = await authorizer.authorize(
          permission(user, 'list', { group, resource, namespace }),
        );
        verdicts.set(key, allowed);
      }
      if (verdicts.get(key) === true) steps.push(step);
    }
    return { steps, cursor, hiddenCount: all.length - steps.length };
  }
}
