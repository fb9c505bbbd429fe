import { AsyncLocalStorage } from 'node:async_hooks';
import type { ControllerSpec } from '@kubelab/client';
import type { FakeAction, FakeKubeClient } from '@kubelab/client/testing';
import { bootstrapRoles, namespaceRoles } from '../../../apiserver/src/authz/policy/roles.ts';
import { uncovered } from '../../../apiserver/src/authz/rules.ts';
import { controllerNamed } from '../controllers.ts';
import { accountOf } from '../service-account-clients.ts';

/** Records each request for which a controller's service account lacks the RBAC permission (ROLE-1). */
export class Rights {
  readonly refused = new Set<string>();
  readonly #controller = new AsyncLocalStorage<string>();

  constructor(client: FakeKubeClient) {
    client.intercept((action) => {
      const controller = this.#controller.getStore();
      if (controller !== undefined && !isAllowed(controller, action))
        this.refused.add(`${controller} may not ${action.verb} ${resourceOf(action)}`);
      return undefined;
    });
  }

  watched(spec: ControllerSpec): ControllerSpec {
    const name = controllerNamed(spec.name)?.name ?? spec.name;
    return { ...spec, reconcile: (...args) => this.#controller.run(name, () => spec.reconcile(...args)) };
  }
}

function resourceOf({ resource, subresource }: FakeAction): string {
  return subresource === undefined ? resource : `${resource}/${subresource}`;
}

function isAllowed(controller: string, action: FakeAction): boolean {
  // Allow this request even though the controller's own account may not make it. In production it is sent
  // with the controller manager's client, but the test harness has no separate client for that.
  if (controller === 'node-lifecycle-controller' && action.verb === 'list' && action.resource === 'leases')
    return true;
  const subject = accountOf(controller) ?? 'system:kube-controller-manager';
  const roles = [
    ...bootstrapRoles,
    ...namespaceRoles.filter(({ namespace }) => namespace === action.namespace),
  ];
  const held = roles
    .filter(({ subjects = [] }) => subjects.some(({ name }) => name === subject))
    // Match any API group, because the in-memory API server ignores groups.
    .flatMap(({ rules = [] }) => rules.map((rule) => ({ ...rule, apiGroups: ['*'] })));
  const wanted = {
    verbs: [action.verb],
    apiGroups: [''],
    resources: [resourceOf(action)],
    resourceNames: [action.name ?? ''],
  };
  return uncovered(held, [wanted]).length === 0;
}
