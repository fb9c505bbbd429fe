import { objectKey } from '@kubelab/api';
import { isGranted } from '@kubelab/api/gateway-rules';
import type { DeepReadonly } from '@kubelab/client';
import type { Certificate } from '../../../core/routes.ts';
import { certificateIn } from '../key-pair.ts';
import { clientCheckOf } from './frontend-tls.ts';
import type { GatewaySources } from './sources.ts';
import {
  type Condition,
  condition,
  isPassthrough,
  type Gateway,
  GROUP,
  type Listener,
  type ListenerSet,
  notAccepted,
  resolvedCondition,
  type RouteKind,
  unresolved,
} from './types.ts';

/** A validated listener of a Gateway, with its errors and the routes that it can serve. */
export interface JudgedListener {
  readonly gateway: DeepReadonly<Gateway>;
  /** The object that declares the listener: the Gateway or one of its ListenerSets. */
  readonly owner: ListenerOwner;
  readonly listener: DeepReadonly<Listener>;
  readonly hostname: string;
  readonly isTls: boolean;
  /** Whether the listener accepts connections. */
  readonly isServed: boolean;
  /** Whether the listener should check its clients, but is invalid. It then rejects all of them. */
  readonly isClosed: boolean;
  /**
   * Whether the Gateway's Service has the listener's port. This does not depend on references, so that the
   * address stays when one breaks.
   */
  readonly needsPort: boolean;
  readonly supportedKinds: readonly { readonly group: string; readonly kind: string }[];
  readonly certificate: Certificate | undefined;
  readonly clientAuthorities: string | undefined;
  readonly conditions: readonly Condition[];
}

/** The route kinds that a listener of each protocol accepts. */
const KINDS: Readonly<Record<string, readonly RouteKind[]>> = {
  HTTP: ['HTTPRoute', 'GRPCRoute'],
  HTTPS: ['HTTPRoute', 'GRPCRoute'],
  TLS: ['TLSRoute'],
  TCP: ['TCPRoute'],
  UDP: ['UDPRoute'],
};

export type ListenerOwner = DeepReadonly<Gateway | ListenerSet>;

export function ownerKind({ spec }: ListenerOwner): 'Gateway' | 'ListenerSet' {
  return 'gatewayClassName' in spec ? 'Gateway' : 'ListenerSet';
}

/** Validates the listeners of a Gateway and of its ListenerSets. `sets` must be in order of precedence. */
export function judgeListeners(
  gateway: DeepReadonly<Gateway>,
  sets: readonly DeepReadonly<ListenerSet>[],
  sources: GatewaySources,
): JudgedListener[] {
  const owners: readonly ListenerOwner[] = [gateway, ...sets];
  const all = withConflicts(owners);
  const isRejected = rejectionOf(gateway) !== undefined;
  return all.map(({ owner, listener, conflict }) => {
    const isTls = listener.protocol === 'HTTPS' || listener.protocol === 'TLS';
    const clients = clientCheckOf(gateway, listener, sources);
    const isConflicted = conflict.status === 'True';
    const accepted = isConflicted
      ? notAccepted(conflict.reason, conflict.message)
      : (clients.refusal ?? judgeProtocol(listener));
    const { supportedKinds, resolved, certificate } = judgeReferences(owner, listener, sources);
    const isServed =
      !isRejected &&
      accepted.status === 'True' &&
      supportedKinds.length > 0 &&
      (!isTls || isPassthrough(listener) || certificate !== undefined);
    return {
      gateway,
      owner,
      listener,
      hostname: (listener.hostname ?? '').toLowerCase(),
      isTls,
      isServed,
      isClosed: !isServed && !isConflicted && (clients.refusal ?? clients.authorities) !== undefined,
      needsPort: !isRejected && !choosesAddress(gateway) && KINDS[listener.protocol] !== undefined,
      supportedKinds,
      certificate,
      clientAuthorities: clients.authorities,
      conditions: [
        accepted,
        conflict,
        clients.failure ?? resolved,
        isServed
          ? condition('Programmed', true, 'Programmed', 'The listener accepts connections')
          : condition(
              'Programmed',
              false,
              isConflicted ? conflict.reason : 'Invalid',
              'The listener is not valid',
            ),
      ],
    };
  });
}

/**
 * Whether the Gateway asks for a specific address. It then gets none. `localhost` is where the lab publishes
 * the shared ports.
 */
export function choosesAddress({ spec }: DeepReadonly<Gateway>): boolean {
  return (spec.addresses ?? []).some(({ value = '' }) => value !== '' && value !== 'localhost');
}

/** Returns the `Accepted` condition of a Gateway that is not served at all. */
export function rejectionOf({ spec }: DeepReadonly<Gateway>): Condition | undefined {
  return spec.infrastructure?.parametersRef === undefined
    ? undefined
    : notAccepted('InvalidParameters', 'Gateways of this class take no parameters');
}

function judgeProtocol({ protocol, tls }: DeepReadonly<Listener>): Condition {
  if (KINDS[protocol] === undefined)
    return notAccepted(
      'UnsupportedProtocol',
      `Protocol ${protocol} is not supported; use one of ${Object.keys(KINDS).join(', ')}`,
    );
  if (protocol === 'HTTPS' && tls?.mode === 'Passthrough')
    return notAccepted(
      'UnsupportedProtocol',
      'HTTPS is always terminated: use a TLS listener for passthrough',
    );
  return condition('Accepted', true, 'Accepted', 'The listener is valid');
}

/**
 * Returns the listeners with their `Conflicted` conditions. A listener loses against those of owners with
 * higher precedence, and then competes with no others. If two of the remaining listeners of one owner
 * conflict, both lose.
 */
function withConflicts(owners: readonly ListenerOwner[]) {
  const winners: DeepReadonly<Listener>[] = [];
  return owners.flatMap((owner) => {
    const { listeners } = owner.spec;
    const remaining = listeners.filter((listener) => conflictOf(listener, winners).status === 'False');
    const judged = listeners.map((listener) => {
      const competing = [...winners, ...remaining.filter((other) => other !== listener)];
      return { owner, listener, conflict: conflictOf(listener, competing) };
    });
    for (const { listener, conflict } of judged) if (conflict.status === 'False') winners.push(listener);
    return judged;
  });
}

/** Two listeners of a Gateway can share a port if they have the same protocol and different host names. */
function conflictOf(
  listener: DeepReadonly<Listener>,
  competing: readonly DeepReadonly<Listener>[],
): Condition {
  const isUdp = listener.protocol === 'UDP';
  const others = competing.filter(
    ({ port, protocol }) => port === listener.port && (protocol === 'UDP') === isUdp,
  );
  // Treat TLS like HTTPS, because both are routed by SNI host name, whether the Gateway or the backend
  // terminates TLS.
  const family = ({ protocol }: DeepReadonly<Listener>) => (protocol === 'TLS' ? 'HTTPS' : protocol);
  const conflict = (reason: string, what: string) =>
    condition('Conflicted', true, reason, `Another listener uses the port for ${what}`);
  if (others.some((other) => family(other) !== family(listener)))
    return conflict('ProtocolConflict', 'another protocol');
  if (others.some(({ hostname }) => (hostname ?? '') === (listener.hostname ?? '')))
    return conflict('HostnameConflict', 'the same host name');
  return condition('Conflicted', false, 'NoConflicts', 'The listener has no conflicts');
}

function judgeReferences(
  owner: ListenerOwner,
  listener: DeepReadonly<Listener>,
  sources: GatewaySources,
): Pick<JudgedListener, 'supportedKinds' | 'certificate'> & { readonly resolved: Condition } {
  const wanted = listener.allowedRoutes?.kinds ?? [];
  const possible = KINDS[listener.protocol] ?? [];
  const isWanted = (name: RouteKind) =>
    wanted.length === 0 || wanted.some(({ group = GROUP, kind }) => group === GROUP && kind === name);
  const supportedKinds = possible.filter(isWanted).map((kind) => ({ group: GROUP, kind }));
  let certificate: Certificate | undefined;
  const failures: Condition[] = [];
  const fail = (reason: string, message: string) => failures.push(unresolved(reason, message));
  if (wanted.some(({ group = GROUP, kind }) => group !== GROUP || !possible.some((name) => name === kind)))
    fail('InvalidRouteKinds', `Only routes of the kind ${possible.join(' or ')} can be attached`);
  const isTerminated =
    listener.protocol === 'HTTPS' || (listener.protocol === 'TLS' && !isPassthrough(listener));
  const references = isTerminated ? (listener.tls?.certificateRefs ?? []) : [];
  if (isTerminated && references.length === 0)
    fail('InvalidCertificateRef', 'The listener has no certificateRefs');
  const from = { kind: ownerKind(owner), namespace: owner.metadata.namespace ?? '' };
  for (const { group = '', kind = 'Secret', name, namespace = from.namespace } of references) {
    const key = `${namespace}/${name}`;
    const found = certificateIn(sources.secret(key));
    if (group !== '' || kind !== 'Secret') fail('InvalidCertificateRef', `${kind} "${name}" is not a Secret`);
    else if (!isGranted(sources.grants, from, { group, kind, namespace, name }))
      fail(
        'RefNotPermitted',
        `No ReferenceGrant in "${namespace}" lets ${objectKey(owner)} use Secret "${name}"`,
      );
    else if (found === undefined)
      fail(
        'InvalidCertificateRef',
        `Secret ${key} does not exist, or holds no certificate with a matching key`,
      );
    else certificate ??= found;
  }
  return { supportedKinds, certificate, resolved: resolvedCondition(failures) };
}

/**
 * Returns the `Accepted` condition of a Gateway or a ListenerSet. `validMessage` is used if all its listeners
 * are valid.
 */
export function acceptedCondition(listeners: readonly JudgedListener[], validMessage: string): Condition {
  const isServed = listeners.some((listener) => listener.isServed);
  return listeners.every((listener) => listener.isServed)
    ? condition('Accepted', isServed, 'Accepted', validMessage)
    : condition('Accepted', isServed, 'ListenersNotValid', 'Not all listeners are valid');
}

export function setConditions(
  set: DeepReadonly<ListenerSet>,
  isTaken: boolean,
  listeners: readonly JudgedListener[],
): Condition[] {
  if (!isTaken)
    return [
      notAccepted('NotAllowed', `The Gateway does not allow listeners from "${objectKey(set)}"`),
      condition('Programmed', false, 'NotAllowed', 'No listener accepts connections'),
    ];
  const isServed = listeners.some((listener) => listener.isServed);
  return [
    acceptedCondition(listeners, 'The listeners belong to the Gateway'),
    condition(
      'Programmed',
      isServed,
      isServed ? 'Programmed' : 'ListenersNotValid',
      isServed ? 'The listeners accept connections' : 'No listener accepts connections',
    ),
  ];
}
