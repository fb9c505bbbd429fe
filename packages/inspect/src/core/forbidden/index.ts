export { explainAccess } from './access.ts';
export { readPolicy } from './policy.ts';
export { accessQuestion, accountNotes, impersonated, type User } from './request.ts';
