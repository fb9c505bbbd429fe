/**
 * Takes each API request through the same stages, and turns any error into a response. The stages are, in
 * order: parsing the path, authentication, impersonation, API Priority and Fairness, authorization, and the
 * handler of the verb (in `registry/`), which does admission and storage.
 *
 * `handle` is the entry point for ordinary requests, and `#runStages` shows the order. `upgrade` and
 * `upgradeElsewhere` are for requests that take over the connection, such as `kubectl exec`.
 *
 * In Kubernetes: `DefaultBuildHandlerChain` in staging/src/k8s.io/apiserver/pkg/server/config.go.
 *
 * Invariants
 *   SERVE-1  every request gets a response, and none can crash the server (fuzz.test.ts)
 */
import { ApiError, errors } from '@kubelab/api';
import { hasProtobuf, type ServedResource } from '@kubelab/api/server';
import {
  type Clock,
  errorMessage,
  isInternalError,
  type Logger,
  parseDuration,
  type Random,
  reportInternalError,
} from '@kubelab/component-base';
import type { FeatureGates } from '@kubelab/component-base/feature-gates';
import { acceptedClauses } from '@kubelab/component-base/media-type';
import type { Aggregator } from './aggregation/aggregator.ts';
import type { Audit, AuditedResponse, AuditRecord } from './audit/audit.ts';
import { hasImpersonationHeaders, type Impersonation } from './authn/impersonation.ts';
import { NotFreshError } from './cache/freshness.ts';
import type { Authenticator } from './contracts/authenticator.ts';
import {
  type AccessRequest,
  type Authorizer,
  accessRequestOf,
  forbiddenError,
} from './contracts/authorizer.ts';
import { acceptedTypes, type Negotiated, negotiate } from './core/media-type.ts';
import { removedReleaseOf, removedVersionHint } from './core/removed-versions.ts';
import { isLongRunning, type RequestInfo, requestInfo } from './core/request-info.ts';
import type { User } from './core/user.ts';
import type { FlowController, Seat } from './flow-control/flow-controller.ts';
import type { Refusal, Upgraded } from './kubelet/client.ts';
import type { RequestMetrics } from './metrics.ts';
import type { nonResourceHandler } from './non-resource/handler.ts';
import { notServed, type Served } from './objects/served.ts';
import { outcomeAs } from './objects/views.ts';
import type { Call } from './registry/call.ts';
import type { Handler } from './registry/dispatch.ts';
import type { ApiRequest, ApiResponse, BodyResponse, Outcome } from './request/messages.ts';
import { TimeLimit } from './request/time-limit.ts';
import { errorBody } from './respond/body.ts';
import { shouldCompress } from './respond/compression.ts';
import { respond } from './respond/outcome.ts';
import { prettyIfWanted } from './respond/pretty.ts';
import { asProtobuf } from './respond/protobuf.ts';
import { yamlIfWanted } from './respond/yaml.ts';
import { StoreError } from './store/store.ts';
import { isTraced, RequestTracer } from './trace/request-tracer.ts';
import type { TraceRing } from './trace/ring.ts';

export interface PipelineDeps {
  readonly authenticator: Authenticator;
  readonly authorizer: Authorizer;
  readonly impersonation: Impersonation;
  /** Runs the verb on a resource, such as creating a Pod. */
  readonly dispatch: Handler;
  /** Serves the other paths, such as `/healthz` and discovery. */
  readonly nonResource: ReturnType<typeof nonResourceHandler>;
  /** API Priority and Fairness, which limits concurrency: a request must get a "seat" before it runs. */
  readonly limiter: FlowController;
  /** The audit log. If this is undefined, requests are not audited. */
  readonly audit?: Audit | undefined;
  /** The buffer for trace steps. If this is undefined, writes are not traced. */
  readonly ring?: TraceRing | undefined;
  /** Runs admission for exec, attach and port-forward. */
  readonly admitConnection: (call: Call) => Promise<void>;
  /** The resources that this server serves. */
  readonly served: Served;
  /** Forwards requests for the API groups that an APIService assigns to another server. */
  readonly aggregator: Aggregator;
  readonly metrics: RequestMetrics;
  readonly features: FeatureGates;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** A request that was authenticated and authorized. */
export interface Authorized {
  readonly info: RequestInfo;
  readonly user: User;
}

/**
 * Information collected while a request is processed, for the audit log, the trace ring and the response
 * headers.
 */
interface RequestState {
  readonly auditId: string;
  readonly receivedMs: number;
  /** The time at which the request was received, on the monotonic clock. */
  readonly startMs: number;
  readonly timeLimit: TimeLimit;
  /** Undefined before authentication, and if the request is not audited. */
  record?: AuditRecord | undefined;
  /** Undefined if API Priority and Fairness has not admitted the request. */
  seat?: Seat;
  isAnonymous?: boolean;
}

export class Pipeline {
  readonly #deps: PipelineDeps;

  constructor(deps: PipelineDeps) {
    this.#deps = deps;
  }

  /** Returns the response to a request. An error in any stage becomes an error response. */
  async handle(request: ApiRequest): Promise<ApiResponse> {
    const { metrics, clock } = this.#deps;
    const state = this.#initialState(request);

    let info: RequestInfo | undefined;
    let response: ApiResponse;
    const warnings = new Set<string>();
    try {
      info = infoOf(request);
      if (!isLongRunning(info)) checkTimeout(request.query.get('timeout') ?? '');
      response = await this.#runStages(request, info, warnings, state);
    } catch (error) {
      response = inAcceptedFormat(request, errorBody(this.refusal(error, request), [...warnings]));
      // For an unauthenticated request, this is the only audit event.
      if (response.code === 401 && state.record === undefined && info !== undefined)
        this.#startAuditRecord(request, info, UNKNOWN_USER, state)?.stage('ResponseStarted', response);
    }

    finishAuditRecord(state.record, request, response);

    const { receivedMs, startMs, seat } = state;
    const isDropped = response.code === 429 && seat === undefined;
    const times = {
      receivedMs,
      tookMs: clock.monotonic() - startMs,
      queuedMs: seat?.queuedMs ?? 0,
      isDropped,
    };
    metrics.observe(request, info, response.code, times);

    return this.#withHeaders(request, response, state);
  }

  /**
   * Runs the stages up to authorization, and then `connect`, which upgrades the connection or rejects it.
   * Throws ApiError.
   */
  async upgrade(request: ApiRequest, connect: (call: Call) => Promise<void>): Promise<void> {
    await this.#auditUpgrade(request, async (state) => {
      const info = infoOf(request);
      const { user, access } = await this.#authenticate(request, info, state);
      // This takes no seat, but gets 429 if too many such requests are waiting for other programs.
      const admittedCall = await this.#deps.limiter.runWithoutSeat(user, async () => {
        await this.#authorize(access, state.record);
        const call = await this.#resolveCall(request, info, user, new Set(), state);
        await this.#deps.admitConnection(call);
        return call;
      });

      await connect(admittedCall);
    });
  }

  /**
   * Forwards an upgrade to an aggregated API server. Returns undefined if this server handles the path, and
   * a `Refusal`, which is the other server's response, if that server does not upgrade. Throws ApiError.
   */
  async upgradeElsewhere(request: ApiRequest): Promise<Upgraded | Refusal | undefined> {
    const { aggregator } = this.#deps;
    const info = infoOf(request);
    if (!aggregator.isElsewhere(info.path)) return undefined;

    return this.#auditUpgrade(request, async (state) => {
      const { user, access } = await this.#authenticate(request, info, state);
      return this.#deps.limiter.runWithoutSeat(user, async () => {
        await this.#authorize(access, state.record);
        return aggregator.upgrade(request, info.path, user);
      });
    });
  }

  /** Runs an upgrade, and completes its audit record when the upgrade is rejected or the connection ends. */
  async #auditUpgrade<T>(request: ApiRequest, run: (state: RequestState) => Promise<T>): Promise<T> {
    const state = this.#initialState(request);
    try {
      const result = await run(state);
      finishAuditRecord(state.record, request, { kind: 'upgraded', code: 101 });
      return result;
    } catch (error) {
      const refusal = this.refusal(error, request);
      finishAuditRecord(state.record, request, errorBody(refusal, []));
      throw refusal;
    }
  }

  async #runStages(
    request: ApiRequest,
    info: RequestInfo,
    warnings: Set<string>,
    state: RequestState,
  ): Promise<ApiResponse> {
    // #region request
    const { user, access } = await this.#authenticate(request, info, state, warnings); // or 401 Unauthorized

    const seat = await this.#deps.limiter.enter(info, user, state.timeLimit); // or 429 Too Many Requests
    state.seat = seat;

    try {
      return await seat.run(async () => {
        await this.#authorize(access, state.record); // or 403 Forbidden
        const serve = () => this.#serve(request, { info, user }, warnings, state);
        return isLongRunning(info) ? serve() : state.timeLimit.run(info, serve); // or 504 Timeout
      });
    } finally {
      seat.leave();
    }
    // #endregion
  }

  /** Serves an authorized request: forwards it to an aggregated API server, or runs its handler here. */
  async #serve(
    request: ApiRequest,
    { info, user }: Authorized,
    warnings: Set<string>,
    state: RequestState,
  ): Promise<ApiResponse> {
    const { record, receivedMs, startMs } = state;
    const { aggregator, nonResource, dispatch, clock, ring } = this.#deps;

    const relayed = await aggregator.relay(request, info.path, user);
    if (relayed !== undefined) return relayed;
    if (!info.isResource) return yamlIfWanted(request, await nonResource(request, info, user));

    const call = await this.#resolveCall(record?.observed ?? request, info, user, warnings, state);
    const output = negotiateOutput(call);
    if (ring !== undefined && isTraced(info, call.resource, request))
      call.tracer = new RequestTracer(ring, clock, { request, info, user, receivedMs, startMs });

    let outcome: Outcome;
    try {
      outcome = await outcomeAs(call.resource, await dispatch(call));
    } catch (error) {
      if (error instanceof ApiError) call.tracer?.refused(call.resource, error);
      throw error;
    }

    const isForComponent = request.omitsManagedFields === true;
    // The load balancer and kube-proxy read from a Service's managed fields who has assigned its address.
    const isService = call.resource.group === '' && call.resource.resource === 'services';
    const projection = {
      output,
      resource: call.resource,
      query: request.query,
      nowMs: () => clock.now(),
      isForComponent,
      omitsManagedFields: isForComponent && !isService,
    };
    return await respond(outcome, projection, [...warnings]);
  }

  /**
   * Authenticates the request and applies impersonation. The audit log records both the authenticated and the
   * impersonated user.
   */
  async #authenticate(
    request: ApiRequest,
    info: RequestInfo,
    state: RequestState,
    warnings?: Set<string>,
  ): Promise<{ user: User; access: AccessRequest }> {
    const { audit, authenticator, impersonation, limiter } = this.#deps;

    const annotations = audit && new Map<string, string>();
    const authenticated = await limiter.runWithoutSeat(undefined, () =>
      authenticator.authenticate(request, warnings, annotations),
    );
    state.isAnonymous = authenticated.name === 'system:anonymous';

    state.record = this.#startAuditRecord(request, info, authenticated, state);
    for (const [key, value] of annotations ?? []) state.record?.annotations.set(key, value);
    state.record?.stage('RequestReceived');

    const access = accessRequestOf(authenticated, info, request.query);
    const impersonated = hasImpersonationHeaders(request)
      ? await limiter.runWithoutSeat(authenticated, () => impersonation.of(access, request))
      : undefined;
    if (impersonated === undefined) return { user: authenticated, access };

    state.record?.impersonate(impersonated);
    return { user: impersonated.user, access: { ...access, user: impersonated.user } };
  }

  #startAuditRecord(
    request: ApiRequest,
    info: RequestInfo,
    user: User,
    state: RequestState,
  ): AuditRecord | undefined {
    return this.#deps.audit?.recordOf(request, { ...state, info, user });
  }

  async #authorize(access: AccessRequest, record?: AuditRecord): Promise<void> {
    const { allowed, reason } = await this.#deps.authorizer.authorize(access);
    record?.annotations.set('authorization.k8s.io/decision', allowed ? 'allow' : 'forbid');
    record?.annotations.set('authorization.k8s.io/reason', reason);
    if (!allowed) throw forbiddenError(access, reason);
  }

  /** Looks up the resource that the path names (or throws 404), and collects what its handler needs. */
  async #resolveCall(
    request: ApiRequest,
    info: RequestInfo,
    user: User,
    warnings: Set<string>,
    { record, timeLimit }: RequestState,
  ): Promise<Call> {
    const annotations = record?.annotations ?? new Map<string, string>();

    const resource = await this.#deps.served.findFresh(info.group, info.version, info.resource);
    if (resource === undefined) {
      const hint = removedVersionHint(info);
      if (hint !== undefined) warnings.add(hint);
      throw notServed(info.group, this.#deps.served.all);
    }

    if (resource.deprecation !== undefined) {
      warnings.add(resource.deprecation);
      annotations.set('k8s.io/deprecated', 'true');
      const release = removedReleaseOf(resource.deprecation);
      if (release !== undefined) annotations.set('k8s.io/removed-release', release);
    }

    checkScope(resource, info);
    const subresource = resource.subresources.find(({ name }) => name === info.subresource);
    if (info.subresource !== '' && subresource === undefined) throw errors.noSuchPath();

    const mayAlso = (verb: string) =>
      this.#authorize({ ...accessRequestOf(user, info, request.query), verb });
    return {
      request,
      info,
      resource,
      subresource,
      user,
      query: request.query,
      warnings,
      annotations,
      timeLimit,
      mayAlso,
      tracer: undefined,
    };
  }

  /** Converts any error to the ApiError that the client gets, and logs unexpected errors. */
  refusal(error: unknown, request: ApiRequest): ApiError {
    if (error instanceof ApiError) return error;
    if (error instanceof NotFreshError) {
      return error.kind === 'not-synced'
        ? errors.serviceUnavailable(error.message, 1)
        : errors.timeout(error.message, 1);
    }
    if (error instanceof StoreError) return apiErrorOf(error);

    const fields = { method: request.method, path: request.path };
    if (isInternalError(error)) reportInternalError(this.#deps.log, 'request', error, fields);
    else this.#deps.log.error('request failed', { err: error, ...fields });
    return errors.internalError(errorMessage(error));
  }

  #withHeaders(request: ApiRequest, response: ApiResponse, state: RequestState): ApiResponse {
    const headers = {
      'audit-id': state.auditId,
      'cache-control': 'no-cache, private',
      ...state.seat?.headers,
      ...response.headers,
    };
    const { features } = this.#deps;
    const isCompressed = shouldCompress(request, response, features);
    // One HTTP/2 connection can start requests very cheaply, so only known users may keep theirs.
    const isUnknown = state.isAnonymous ?? response.code === 401;
    const endsSession = isUnknown && features.enabled('UnauthenticatedHTTP2DOSMitigation');
    return { ...prettyIfWanted(request, response), headers, isCompressed, endsSession };
  }

  #initialState(request: ApiRequest): RequestState {
    const { clock, random } = this.#deps;
    const given = request.headers['audit-id'];
    const auditId = given !== undefined && /^[\w-]{1,64}$/.test(given) ? given : random.uuid();
    return {
      auditId,
      receivedMs: clock.now(),
      startMs: clock.monotonic(),
      timeLimit: new TimeLimit(request, clock),
    };
  }
}

/** The user that the audit log records for a request with invalid credentials. */
const UNKNOWN_USER: User = { name: '', groups: [] };

/**
 * Logs the request's final audit stages. An ordinary response logs ResponseComplete immediately. A watch, log
 * stream or upgraded connection logs ResponseStarted now, and ResponseComplete when the client disconnects.
 */
function finishAuditRecord(
  record: AuditRecord | undefined,
  { signal }: ApiRequest,
  response: AuditedResponse,
): void {
  if (record === undefined) return;
  if (response.kind === 'body') {
    record.stage('ResponseComplete', response);
    return;
  }

  record.stage('ResponseStarted', response);
  const complete = () => record.stage('ResponseComplete', response);
  if (signal.aborted) complete();
  else signal.addEventListener('abort', complete, { once: true });
}

function infoOf(request: ApiRequest): RequestInfo {
  return requestInfo(request.method, request.path, request.query);
}

function checkTimeout(text: string): void {
  if (text === '' || parseDuration(text) !== undefined) return;

  const problem = /^[\d.]+$/.test(text) ? 'missing unit in duration' : 'invalid duration';
  throw errors.badRequest(
    `invalid timeout specified in the request URL - time: ${problem} ${JSON.stringify(text)}`,
  );
}

/** Chooses the format of the response from the `Accept` header, or throws 406. */
function negotiateOutput({ request, info, resource }: Call): Negotiated {
  // Ignore the `Accept` header for logs, which are always text, and for proxied responses, whose format the
  // backend determines.
  const ignoresAccept = info.subresource === 'log' || info.subresource === 'proxy';
  // Protobuf is not offered for a watch over WebSocket. Such watches are meant for browsers, so each event is
  // sent as JSON text.
  const hasMessages = request.isUpgrade !== true && hasProtobuf(resource.schema);
  const hasTable = info.subresource !== '' || resource.verbs.some((verb) => verb !== 'create');
  const output = negotiate(ignoresAccept ? undefined : request.headers['accept'], { hasMessages, hasTable });
  if (output === undefined) throw errors.notAcceptable(acceptedTypes(hasMessages));

  // YAML cannot be streamed. A client that also accepts another format gets JSON.
  if (
    output.format === 'yaml' &&
    info.verb === 'watch' &&
    acceptedClauses(request.headers['accept'] ?? '').every(({ type }) => type.endsWith('yaml'))
  )
    throw errors.notAcceptable(['application/json', 'application/json;stream=watch']);

  return output;
}

/** Converts an error response to protobuf or YAML if the client prefers that format. */
function inAcceptedFormat(request: ApiRequest, response: BodyResponse): BodyResponse {
  const output = request.isUpgrade === true ? undefined : negotiate(request.headers['accept']);
  return output?.format === 'protobuf' ? asProtobuf(response) : yamlIfWanted(request, response);
}

/**
 * Checks that the path has a namespace if, and only if, the resource is namespaced: `/api/v1/nodes/x`,
 * `/api/v1/namespaces/ns/pods/x`.
 */
function checkScope(resource: ServedResource, info: RequestInfo): void {
  const isNamespaceItself = resource.group === '' && resource.resource === 'namespaces';
  if (!resource.namespaced && info.namespace !== '' && !isNamespaceItself) throw errors.noSuchPath();

  const isSingleObject =
    info.verb === 'get' || info.verb === 'update' || info.verb === 'patch' || info.verb === 'delete';
  const needsNamespace =
    isSingleObject || (resource.rules.isCustom === true && info.verb !== 'list' && info.verb !== 'watch');
  if (resource.namespaced && info.namespace === '' && needsNamespace) throw errors.noSuchPath();
}

function apiErrorOf(error: StoreError): ApiError {
  switch (error.kind) {
    case 'unavailable':
      return errors.serviceUnavailable(error.message, 1);
    // The write may have succeeded, and the client has to check whether it did. An overdue write gets no
    // Retry-After header, because kubectl would repeat the long wait ten times.
    case 'unknown':
      return errors.timeout(error.message, error.isOverdue ? undefined : 1);
    case 'compacted':
      return errors.expired(error.message);
    case 'future-revision':
    case 'refused':
      return errors.internalError(error);
  }
}
