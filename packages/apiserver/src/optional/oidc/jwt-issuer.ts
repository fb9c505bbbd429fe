/**
 * An entry of `jwt[]` in an AuthenticationConfiguration (apiserver.config.k8s.io). The flags `--oidc-*` are a
 * short form of it.
 */
export interface JwtIssuer {
  readonly issuer: {
    readonly url: string;
    readonly discoveryURL?: string | undefined;
    readonly certificateAuthority?: string | undefined;
    readonly audiences: readonly string[];
    readonly audienceMatchPolicy?: string | undefined;
    /**
     * The accepted signature algorithms, from `--oidc-signing-algs`. By default, all asymmetric ones are
     * accepted.
     */
    readonly algorithms?: readonly string[] | undefined;
  };
  readonly claimValidationRules?: readonly {
    readonly claim?: string;
    readonly requiredValue?: string;
    readonly expression?: string;
    readonly message?: string;
  }[];
  readonly claimMappings: {
    readonly username: ClaimOrExpression;
    readonly groups?: ClaimOrExpression | undefined;
    readonly uid?: ClaimOrExpression | undefined;
    readonly extra?: readonly { readonly key: string; readonly valueExpression: string }[];
  };
  readonly userValidationRules?: readonly { readonly expression: string; readonly message?: string }[];
}

export interface ClaimOrExpression {
  readonly claim?: string | undefined;
  readonly prefix?: string | undefined;
  readonly expression?: string | undefined;
}
