import { isIP } from 'node:net';
import type { ObjectMeta } from '@kubelab/api';
import { decodeAs, isObject, objectOfProtobuf, parseExactJson } from '@kubelab/api/server';
import { attempt, type Clock, counter, type Metrics, rfc3339Micro } from '@kubelab/component-base';
import type { Impersonated } from '../authn/impersonation.ts';
import { hasEnvelope } from '../cache/upstream-values.ts';
import { wholeBody } from '../core/large-body.ts';
import type { RequestInfo } from '../core/request-info.ts';
import type { User } from '../core/user.ts';
import type { ApiRequest, ApiResponse } from '../request/messages.ts';
import type { AuditPolicy, AuditRule, AuditStage } from './policy.ts';

export interface AuditSink {
  write(line: string): void;
  close(): void;
}

/** A response, as passed to the audit log. */
export type AuditedResponse = ApiResponse | { readonly kind: 'upgraded'; readonly code: number };

/** Information about a request, set as soon as it is known. */
export interface AuditedRequest {
  readonly auditId: string;
  readonly info: RequestInfo;
  /** The authenticated user. */
  readonly user: User;
  readonly receivedMs: number;
}

interface AuditDeps {
  readonly policy: AuditPolicy;
  readonly sinks: readonly AuditSink[];
  readonly clock: Clock;
  readonly metrics: Metrics;
}

const EVENTS = counter('apiserver_audit_event_total', 'Audit events that were sent to the backends.');

const TEXT_MAX = 100_000;
const USER_AGENT_MAX = 1024;

/** The audit log: who requested what, and with which result, in as much detail as the policy requires. */
export class Audit {
  readonly #deps: AuditDeps;

  constructor(deps: AuditDeps) {
    this.#deps = deps;
  }

  /**
   * Creates the audit record for a request. Returns undefined if the policy's level for the request is
   * `None`.
   */
  recordOf(request: ApiRequest, about: AuditedRequest): AuditRecord | undefined {
    const rule = this.#deps.policy.ruleFor(about.user, about.info);
    return rule.level === 'None' ? undefined : new AuditRecord(request, about, rule, this.#deps);
  }

  close(): void {
    for (const sink of this.#deps.sinks) sink.close();
  }
}

const PATCH_ANNOTATION = 'patch.webhook.admission.k8s.io/';

/** The audit record of one request. */
export class AuditRecord {
  readonly annotations = new Map<string, string>();
  readonly #request: ApiRequest;
  readonly #about: AuditedRequest;
  readonly #rule: AuditRule;
  readonly #deps: AuditDeps;
  #sent: Uint8Array | undefined;
  #impersonated: Impersonated | undefined;

  constructor(request: ApiRequest, about: AuditedRequest, rule: AuditRule, deps: AuditDeps) {
    this.#request = request;
    this.#about = about;
    this.#rule = rule;
    this.#deps = deps;
  }

  /** Records the impersonated user. */
  impersonate(impersonated: Impersonated): void {
    this.#impersonated = impersonated;
  }

  /**
   * Returns a wrapped request for the handlers to use. The wrapper records the body when it is read, because
   * the body identifies the object.
   */
  get observed(): ApiRequest {
    const request = this.#request;
    const body = async () => (this.#sent = await request.body());
    return { ...request, body };
  }

  stage(stage: AuditStage, response?: AuditedResponse): void {
    if (this.#rule.omitStages.has(stage)) return;
    const { info, user, auditId, receivedMs } = this.#about;
    const { path, query } = this.#request;
    const constraint = this.#impersonated?.constraint;
    const sent = response === undefined || this.#sent === undefined ? undefined : this.#json(this.#sent);
    const text = query.toString();
    // Omit patch annotations at the Metadata level, because a patch contains parts of the object, which may
    // be a Secret.
    const annotations = Object.fromEntries(
      [...this.annotations].filter(
        ([key]) => this.#rule.level !== 'Metadata' || !key.startsWith(PATCH_ANNOTATION),
      ),
    );
    const line = JSON.stringify({
      kind: 'Event',
      apiVersion: 'audit.k8s.io/v1',
      level: this.#rule.level,
      auditID: auditId,
      stage,
      requestURI: (text === '' ? path : `${path}?${text}`).slice(0, TEXT_MAX),
      verb: info.verb,
      user: userInfo(user),
      impersonatedUser: this.#impersonated && userInfo(this.#impersonated.user),
      authenticationMetadata: constraint && { impersonationConstraint: constraint },
      sourceIPs: sourceIPs(this.#request),
      userAgent: userAgent(this.#request),
      ...(info.isResource ? { objectRef: objectRef(info, sent) } : {}),
      ...(response === undefined ? {} : { responseStatus: statusOf(response, info.verb) }),
      ...(sent === undefined || this.#rule.level === 'Metadata'
        ? {}
        : { requestObject: withKind(info, sent) }),
      ...(this.#rule.level === 'RequestResponse' && response?.kind === 'body'
        ? { responseObject: this.#json(wholeBody(response.body)) }
        : {}),
      requestReceivedTimestamp: rfc3339Micro(receivedMs),
      stageTimestamp: rfc3339Micro(stage === 'RequestReceived' ? receivedMs : this.#deps.clock.now()),
      ...(this.annotations.size === 0 ? {} : { annotations }),
    });
    this.#deps.metrics.add(EVENTS, {});
    for (const sink of this.#deps.sinks) sink.write(line);
  }

  #json(bytes: Uint8Array): unknown {
    // Omit a YAML body, because the audit log is JSON.
    const value = attempt(() => objectIn(bytes));
    if (this.#rule.omitManagedFields)
      for (const object of objectsIn(value)) delete object.metadata?.managedFields;
    return value;
  }
}

/** Parses a body in JSON or protobuf. Throws an Error for other formats. */
function objectIn(bytes: Uint8Array): unknown {
  const body = Buffer.from(bytes);
  if (!hasEnvelope(body)) return parseExactJson(body.toString());
  // Clients send DeleteOptions with the API version of the resource, in which that kind is not registered.
  return (
    objectOfProtobuf(body) ?? decodeAs('DeleteOptions', body, 'application/vnd.kubernetes.protobuf').object
  );
}

/** Clients may omit the kind of a deletion's options, but an audit event always has it. */
function withKind({ verb }: RequestInfo, sent: unknown): unknown {
  const isOptions = verb.startsWith('delete') && isObject(sent);
  return isOptions ? { kind: 'DeleteOptions', apiVersion: 'meta.k8s.io/v1', ...sent } : sent;
}

type WithMetadata = { metadata?: { managedFields?: unknown } };

function objectsIn(value: unknown): WithMetadata[] {
  const { items } = (value ?? {}) as { items?: unknown };
  return [value as WithMetadata, ...(Array.isArray(items) ? (items as WithMetadata[]) : [])].filter(Boolean);
}

function userInfo({ name, uid, groups, extra }: User): object {
  return { username: name, uid, groups, extra };
}

/**
 * Builds the audit event's `objectRef`. For create and update requests, it also uses the metadata in the
 * body.
 */
function objectRef(info: RequestInfo, sent: unknown): object {
  const isWhole = info.verb === 'create' || info.verb === 'update';
  const metadata =
    (isWhole ? (sent as { metadata?: Partial<ObjectMeta> } | undefined)?.metadata : undefined) ?? {};
  const all = {
    resource: info.resource,
    namespace: info.namespace || metadata.namespace,
    name: info.name || metadata.name,
    uid: metadata.uid,
    apiGroup: info.group,
    apiVersion: info.version,
    resourceVersion: metadata.resourceVersion,
    subresource: info.subresource,
  };
  return Object.fromEntries(Object.entries(all).filter(([, text]) => Boolean(text)));
}

/**
 * Returns the addresses from proxy headers, which a client can forge, followed by the connection's remote
 * address.
 */
function sourceIPs({ headers, peer }: ApiRequest): string[] {
  const forwarded = `${headers['x-forwarded-for'] ?? ''},${headers['x-real-ip'] ?? ''}`.split(',');
  const addresses = [...new Set(forwarded.map((text) => text.trim()).filter((text) => isIP(text) !== 0))];
  const own = peer.address.replace(/:\d+$/, '').replaceAll(/^\[|\]$/g, '');
  return addresses.at(-1) === own ? addresses : [...addresses, own];
}

function userAgent({ headers }: ApiRequest): string | undefined {
  const text = headers['user-agent'];
  return text !== undefined && text.length > USER_AGENT_MAX
    ? `${text.slice(0, USER_AGENT_MAX)}...TRUNCATED`
    : text;
}

/**
 * Builds the audit event's `responseStatus`. For errors and deletions, it copies the fields of the Status in
 * the response body.
 */
function statusOf(response: AuditedResponse, verb: string): object {
  const { code } = response;
  if (response.kind !== 'body' || (code < 400 && !verb.startsWith('delete'))) return { metadata: {}, code };
  const found = attempt(() => objectIn(wholeBody(response.body))) as Record<string, unknown> | undefined;
  if (found?.['kind'] !== 'Status') return { metadata: {}, code };
  const { status, message, reason, details } = found;
  return { metadata: {}, status, message, reason, details, code };
}
