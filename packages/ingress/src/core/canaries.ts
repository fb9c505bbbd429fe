import { type AnyIngress, isCanary, isNginx, rejectionsOf } from '@kubelab/api/ingress';
import { accessOf } from './access.ts';
import { canaryRule } from './annotations.ts';
import { upstreamOf } from './route.ts';
import type { Canary, Route } from './routes.ts';
import type { ServiceSources } from './services.ts';

interface Rule {
  readonly host: string;
  readonly path: string;
  readonly pathType: string;
}

interface Found extends Canary {
  /**
   * ROUTE-3: a canary with access control of its own only gets requests from a route that has access control.
   */
  readonly isGuarded: boolean;
  readonly isExact: boolean;
}

/** Attaches the backends of canary Ingresses to the routes of the main ones. */
export class Canaries {
  readonly #byPlace = new Map<string, Found[]>();
  readonly #byUpstream = new Map<string, Found>();

  /** `ingresses` has the oldest first. */
  constructor(ingresses: readonly AnyIngress[], sources: ServiceSources) {
    for (const ingress of ingresses.filter(({ metadata }) => isCanary(metadata.annotations ?? {}))) {
      if (rejectionsOf(ingress).length > 0) continue;
      const { rules = [], defaultBackend } = ingress.spec;
      const settings = { ...canaryRule(ingress), isGuarded: accessOf(ingress, sources) !== undefined };
      const add = (rule: Rule | undefined, backend: NonNullable<typeof defaultBackend>) => {
        const found = {
          ...settings,
          isExact: rule?.pathType === 'Exact',
          upstream: upstreamOf(ingress, sources, backend),
        };
        this.#byPlace.set(keyOf(rule), [...(this.#byPlace.get(keyOf(rule)) ?? []), found]);
      };

      for (const { host = '', http } of rules)
        for (const { path = '/', pathType, backend } of http?.paths ?? [])
          add({ host, path, pathType }, backend);
      if (defaultBackend !== undefined && isNginx(ingress)) add(undefined, defaultBackend);
    }
  }

  /** Adds the canary for the route's rule. Without a rule, the route is the default backend for all hosts. */
  addTo(route: Route, rule: Rule | undefined): Route {
    const { isNginx: nginx = false } = route.options;
    const canary = this.#byPlace
      .get(keyOf(rule))
      ?.find(({ isExact }) => !nginx || isExact === (rule?.pathType === 'Exact'));
    if (!nginx) return withCanary(route, canary);

    if (canary !== undefined && !this.#byUpstream.has(route.upstream.id))
      this.#byUpstream.set(route.upstream.id, canary);
    return this.share(route);
  }

  /**
   * In ingress-nginx, a canary belongs to the main Service's port, so every path with that backend has it.
   */
  share(route: Route): Route {
    return route.options.isNginx === true
      ? withCanary(route, this.#byUpstream.get(route.upstream.id))
      : route;
  }
}

function withCanary(route: Route, canary: Found | undefined): Route {
  return {
    ...route,
    canary: canary?.isGuarded === true && route.options.access === undefined ? undefined : canary,
  };
}

function keyOf(rule: Rule | undefined): string {
  return rule === undefined ? '' : `${rule.host} ${rule.path}`;
}
