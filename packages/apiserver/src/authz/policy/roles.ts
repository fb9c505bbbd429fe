import { componentRoles } from './components.ts';
import { controllerRoles } from './controllers.ts';
import { publicRoles } from './public.ts';
import type { BootstrapRole } from './rule.ts';
import { userFacingRoles } from './user-facing.ts';

export const bootstrapRoles: readonly BootstrapRole[] = [
  ...userFacingRoles,
  ...publicRoles,
  ...componentRoles,
  ...controllerRoles,
];

export { namespaceRoles } from './namespaces.ts';
