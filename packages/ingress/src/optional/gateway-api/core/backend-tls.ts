import type { KubeObject } from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import { byAge, keyOf } from '../../../core/compile.ts';
import type { BackendTls } from '../../../core/routes.ts';
import { authoritiesIn, GATEWAY_CONTROLLER, type GatewaySources } from './sources.ts';
import {
  condition,
  type BackendTlsPolicy,
  type Condition,
  GROUP,
  notAccepted,
  observed,
  type ParentReference,
  type PolicyAncestorStatus,
  resolvedCondition,
  unresolved,
} from './types.ts';

/** The settings of a BackendTLSPolicy, and the errors in it. */
interface JudgedPolicy {
  readonly policy: DeepReadonly<BackendTlsPolicy>;
  /** Undefined while it cannot be followed: nothing is then sent to its backends. */
  readonly tls: BackendTls | undefined;
  readonly conditions: readonly Condition[];
}

/** The objects of the API, with the policies that are asked for each Service that a route leads to. */
export interface BackendSources extends GatewaySources {
  readonly policies: BackendTlsPolicies;
}

/** How the connections to Services are secured, by the BackendTLSPolicies that name them. */
export class BackendTlsPolicies {
  readonly #sources: GatewaySources;
  /** `namespace/name`, with the port's name behind it where the policy has one. */
  readonly #byService = new Map<string, JudgedPolicy>();
  readonly #used = new Map<JudgedPolicy, Map<string, ParentReference>>();

  constructor(sources: GatewaySources) {
    this.#sources = sources;
    for (const policy of (sources.tlsPolicies ?? []).toSorted(byAge)) {
      const judged = this.#judge(policy);
      for (const { group = '', kind, name, sectionName } of policy.spec.targetRefs) {
        if (group !== '' || kind !== 'Service') continue;
        const key = serviceKey(`${policy.metadata.namespace}/${name}`, sectionName);
        if (!this.#byService.has(key)) this.#byService.set(key, judged);
      }
    }
  }

  /** Undefined if the Service's port decides on the protocol. `broken` if its policy is invalid. */
  of(
    service: string,
    portName: string,
    { metadata, spec }: DeepReadonly<KubeObject & { spec: { parentRefs?: ParentReference[] } }>,
  ): BackendTls | 'broken' | undefined {
    const judged = this.#byService.get(serviceKey(service, portName)) ?? this.#byService.get(service);
    if (judged === undefined) return undefined;
    const known = this.#used.get(judged) ?? new Map<string, ParentReference>();
    for (const { name, namespace = metadata.namespace ?? '' } of spec.parentRefs ?? [])
      known.set(`${namespace}/${name}`, { group: GROUP, kind: 'Gateway', namespace, name });
    this.#used.set(judged, known);
    return judged.tls ?? 'broken';
  }

  /** By the policies' `namespace/name`; only those that a Gateway uses. */
  get status(): ReadonlyMap<string, readonly PolicyAncestorStatus[]> {
    return new Map(
      [...this.#used].map(([{ policy, conditions }, gateways]) => [
        keyOf(policy),
        [...gateways.values()].map((ancestorRef) => ({
          ancestorRef,
          controllerName: GATEWAY_CONTROLLER,
          conditions: conditions.map((each) => observed(each, policy)),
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
      return refuse('InvalidCACertificateRef', 'The policy names no certificates to trust');
    return {
      policy,
      tls: { hostname, names, authorities: authorities.length === 0 ? undefined : authorities.join('\n') },
      conditions: [condition('Accepted', true, 'Accepted', 'The policy is followed'), resolvedCondition([])],
    };
  }
}

function serviceKey(service: string, portName: string | undefined): string {
  return portName === undefined || portName === '' ? service : `${service}:${portName}`;
}
