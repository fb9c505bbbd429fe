import type { WithHeader } from './messages.ts';

/** The messages of etcd's Auth service and of `authpb`, as the codecs decode them. */
export const PermissionType = { READ: 0, WRITE: 1, READWRITE: 2 } as const;

/**
 * Permission for one key, or for `key <= k < rangeEnd`. A `rangeEnd` of one zero byte means all keys from
 * `key` on.
 */
export interface Permission {
  readonly permType: number;
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}
export interface UserAddOptions {
  readonly noPassword: boolean;
}
/** `authpb.User`. The name and the bcrypt hash are text, stored as bytes. */
export interface AuthUser {
  readonly name: Uint8Array;
  readonly password: Uint8Array;
  readonly roles: readonly string[];
  readonly options: UserAddOptions | null;
}
/** `authpb.Role` */
export interface AuthRole {
  readonly name: Uint8Array;
  readonly keyPermission: readonly Permission[];
}

/** The response of requests that change something and return no data. */
export type AuthResponse = WithHeader;
export interface AuthStatusResponse extends AuthResponse {
  readonly enabled: boolean;
  readonly authRevision: number;
}
export interface AuthenticateRequest {
  readonly name: string;
  readonly password: string;
}
export interface AuthenticateResponse extends AuthResponse {
  readonly token: string;
}

export interface AuthUserAddRequest {
  readonly name: string;
  readonly password: string;
  readonly options: UserAddOptions | null;
  readonly hashedPassword: string;
}
/** The request message of the RPCs UserGet, UserDelete and RoleAdd. */
export interface AuthNameRequest {
  readonly name: string;
}
export interface AuthUserGetResponse extends AuthResponse {
  readonly roles: readonly string[];
}
export interface AuthUserListResponse extends AuthResponse {
  readonly users: readonly string[];
}
export interface AuthUserChangePasswordRequest {
  readonly name: string;
  readonly password: string;
  readonly hashedPassword: string;
}
export interface AuthUserGrantRoleRequest {
  readonly user: string;
  readonly role: string;
}
export interface AuthUserRevokeRoleRequest {
  readonly name: string;
  readonly role: string;
}

/** The request of the RoleGet and RoleDelete RPCs. */
export interface AuthRoleRequest {
  readonly role: string;
}
export interface AuthRoleGetResponse extends AuthResponse {
  readonly perm: readonly Permission[];
}
export interface AuthRoleListResponse extends AuthResponse {
  readonly roles: readonly string[];
}
export interface AuthRoleGrantPermissionRequest {
  readonly name: string;
  readonly perm: Permission | null;
}
export interface AuthRoleRevokePermissionRequest {
  readonly role: string;
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}
