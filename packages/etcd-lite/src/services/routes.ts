import type {
  BidiHandler,
  CallInfo,
  GrpcServer,
  RpcHandler,
  ServerStreamHandler,
  ServiceDefinition,
  ServiceHandlers,
  UnaryHandler,
} from '@kubelab/rpc';

/**
 * A check that runs before a call's handler, and throws to reject the call. `call.path` is the RPC's path.
 * `request` is undefined for client-streaming calls.
 */
export type Guard = (request: unknown, call: CallInfo) => void | Promise<void>;

export type Route = { readonly guards: readonly Guard[] } & RpcHandler<never, never>;
/** The RPCs of a service by name. */
export type Routes = Readonly<Record<string, Route>>;

export function unary<Req, Res>(handler: UnaryHandler<Req, Res>, ...guards: Guard[]): Route {
  return { kind: 'unary', handler, guards };
}

export function serverStream<Req, Res>(handler: ServerStreamHandler<Req, Res>, ...guards: Guard[]): Route {
  return { kind: 'serverStream', handler, guards };
}

export function bidi<Req, Res>(handler: BidiHandler<Req, Res>, ...guards: Guard[]): Route {
  return { kind: 'bidi', handler, guards };
}

/** Adds a service. Each call passes the checks in `always`, and then those of its route, in order. */
export function addRoutes(
  server: Pick<GrpcServer, 'addService'>,
  definition: ServiceDefinition,
  routes: Routes,
  always: readonly Guard[],
): void {
  const handlers = { unary: {}, serverStream: {}, bidi: {} } satisfies ServiceHandlers;
  for (const [name, route] of Object.entries(routes)) {
    Object.assign(handlers[route.kind], { [name]: guarded(route, [...always, ...route.guards]) });
  }
  server.addService(definition, handlers);
}

function guarded({ kind, handler }: Route, guards: readonly Guard[]): Route['handler'] {
  if (kind === 'unary') return unaryGuarded(handler as UnaryHandler<unknown, unknown>, guards);
  if (kind === 'bidi') {
    const run = handler as BidiHandler<unknown, unknown>;
    return async (stream: Parameters<typeof run>[0]) => {
      for (const guard of guards) await guard(undefined, stream);
      return run(stream);
    };
  }
  const run = handler as ServerStreamHandler<unknown, unknown>;
  return async (request: unknown, stream: Parameters<typeof run>[1]) => {
    for (const guard of guards) await guard(request, stream);
    return run(request, stream);
  };
}

/**
 * Wraps a unary handler with guards. If all guards are synchronous, as most are, the handler starts in the
 * same event loop iteration.
 */
function unaryGuarded(
  handler: UnaryHandler<unknown, unknown>,
  guards: readonly Guard[],
): UnaryHandler<unknown, unknown> {
  const from = (at: number, request: unknown, call: CallInfo): unknown => {
    for (let i = at; i < guards.length; i++) {
      const pending = guards[i]?.(request, call);
      if (pending !== undefined) return pending.then(() => from(i + 1, request, call));
    }
    return handler(request, call);
  };
  return (request, call) => from(0, request, call);
}
