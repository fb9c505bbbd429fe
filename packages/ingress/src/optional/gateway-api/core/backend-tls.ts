import { objectKey } from '@kubelab/api';
import { byAge } from '@kubelab/api/ingress';
import { GATEWAY_CONTROLLER } from '@kubelab/api/gateway-rules';
import type { DeepReadonly } from '@kubelab/client';
import type { BackendTls } from '../../../core/routes.ts';
import { authoritiesIn, type GatewaySources } from './sources.ts';
import {
  condition,
  type BackendTlsPolicy,
  type Condition,
  GROUP,
  notAccepted,
  observed,
  type PolicyAncestorStatus,
  resolvedCondition,
  type RouteObject,
  unresolved,
} from './types.ts';

/** The settings of a BackendTLSPolicy, and the errors in it. */
interface JudgedPolicy {
  readonly policy: DeepReadonly<BackendTlsPolicy>;
  /** Undefined if the policy is invalid, in which case no requests are sent to its backends. */
  readonly tls: BackendTls | undefined;
  /** `Accepted` comes first. */
  readonly conditions: readonly Condition[];
}

/** Extends `GatewaySources` with a lookup of the BackendTLSPolicy that applies to a backend Service. */
export interface BackendSources extends GatewaySources {
  readonly policies: BackendTlsPolicies;
}

/** The TLS settings for connections to Services, from the BackendTLSPolicies that target them. */
export class BackendTlsPolicies {
  readonly #sources: GatewaySources;
  /**
   * Keyed by `namespace/name`, followed by the port name if the policy has one. The oldest policy comes
   * first, and is applied.
   */
  readonly #byService = new Map<string, JudgedPolicy[]>();
  readonly #used = new Map<JudgedPolicy, Map<string, Omit<PolicyAncestorStatus, 'controllerName'>>>();

  constructor(sources: GatewaySources) {
    this.#sources = sources;
    for (const policy of (sources.tlsPolicies ?? []).toSorted(byAge)) {
      const judged = this.#judge(policy);
      for (const { group = '', kind, name, sectionName } of policy.spec.targetRefs) {
        if (group !== '' || kind !== 'Service') continue;
        const key = serviceKey(`${policy.metadata.namespace}/${name}`, sectionName);
        this.#byService.set(key, [...(this.#byService.get(key) ?? []), judged]);
      }
    }
  }

  /**
   * Returns the TLS settings for a Service port, undefined if no policy targets the port, or `broken` if its
   * policy is invalid.
   */
  of(
    service: string,
    portName: string,
    { metadata, spec }: DeepReadonly<RouteObject>,
  ): BackendTls | 'broken' | undefined {
    const all = this.#byService.get(serviceKey(service, portName)) ?? this.#byService.get(service) ?? [];
    const [judged] = all;
    if (judged === undefined) return undefined;
    const conflict = notAccepted(
      'Conflicted',
      `The older policy ${objectKey(judged.policy)} has the same target`,
    );
    for (const each of all) {
      const known = this.#used.get(each) ?? new Map<string, Omit<PolicyAncestorStatus, 'controllerName'>>();
      const conditions = each === judged ? each.conditions : each.conditions.with(0, conflict);
      for (const { kind = 'Gateway', name, namespace = metadata.namespace ?? '' } of spec.parentRefs ?? []) {
        const key = `${kind}/${namespace}/${name}`;
        if (each !== judged || !known.has(key))
          known.set(key, { ancestorRef: { group: GROUP, kind, namespace, name }, conditions });
      }
      this.#used.set(each, known);
    }
    return judged.tls ?? 'broken';
  }

  /** The status of each policy that a Gateway uses, by `namespace/name`. */
  get status(): ReadonlyMap<string, readonly PolicyAncestorStatus[]> {
    return new Map(
      [...this.#used].map(([{ policy }, gateways]) => [
        objectKey(policy),
        [...gateways.values()].map(({ ancestorRef, conditions }) => ({
          ancestorRef,
          controllerName: GATEWAY_CONTROLLER,
          conditions: observed(conditions, policy),
        })),
      ]),
    );
  }

  #judge(policy: DeepReadonly<BackendTlsPolicy>): JudgedPolicy {
    const {
      hostname,
      caCertificateRefs = [],
      wellKnownCACertificates,
      subjectAltNames = [],
    } = policy.spec.validation;
    const names = subjectAltNames.flatMap(({ hostname: name, uri }) => name ?? uri ?? []);
    const refuse = (reason: string, message: string): JudgedPolicy => ({
      policy,
      tls: undefined,
      conditions: [notAccepted('NoValidCACertificate', message), unresolved(reason, message)],
    });
    const authorities: string[] = [];
    for (const { group = '', kind = '', name } of caCertificateRefs) {
      const key = `${policy.metadata.namespace}/${name}`;
      if (group !== '' || kind !== 'ConfigMap')
        return refuse('InvalidKind', `${kind} "${name}" is not a ConfigMap`);
      const text = authoritiesIn(this.#sources, key);
      if (text === undefined)
        return refuse(
          'InvalidCACertificateRef',
          `ConfigMap ${key} does not exist or has no certificate in ca.crt`,
        );
      authorities.push(text);
    }
    if (authorities.length === 0 && wellKnownCACertificates !== 'System')
      return refuse('InvalidCACertificateRef', 'The policy specifies no CA certificates');
    return {
      policy,
      tls: { hostname, names, authorities: authorities.length === 0 ? undefined : authorities.join('\n') },
      conditions: [condition('Accepted', true, 'Accepted', 'The policy is applied'), resolvedCondition([])],
    };
  }
}

function serviceKey(service: string, portName: string | undefined): string {
  return portName === undefined || portName === '' ? service : `${service}:${portName}`;
}
