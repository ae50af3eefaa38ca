// The public types of a data contract: the metadata and the rules that a registry stores with a schema.

export interface SchemaMetadata {
  /** The tags of each field path. */
  readonly tags?: Readonly<Record<string, readonly string[]>> | undefined
  readonly properties?: Readonly<Record<string, string>> | undefined
  /** The names of confidential properties. Weir stores them like the others. */
  readonly sensitive?: readonly string[] | undefined
}

export interface SchemaRule {
  readonly name: string
  readonly doc?: string | undefined
  /** Default: `'TRANSFORM'`. */
  readonly kind?: 'TRANSFORM' | 'CONDITION' | undefined
  /** Default: `'WRITEREAD'`. The first three are for migration rules. */
  readonly mode?: 'UPGRADE' | 'DOWNGRADE' | 'UPDOWN' | 'WRITE' | 'READ' | 'WRITEREAD' | undefined
  /** Selects the client's executor, such as `CEL`. */
  readonly type: string
  readonly tags?: readonly string[] | undefined
  readonly params?: Readonly<Record<string, string>> | undefined
  readonly expr?: string | undefined
  readonly onSuccess?: string | undefined
  readonly onFailure?: string | undefined
  readonly disabled?: boolean | undefined
}

/** Confluent's serializers run these rules. Weir only stores them. */
export interface RuleSet {
  readonly migrationRules?: readonly SchemaRule[] | undefined
  readonly domainRules?: readonly SchemaRule[] | undefined
  readonly encodingRules?: readonly SchemaRule[] | undefined
  readonly enableAt?: 'ALL' | 'CLIENT' | 'GATEWAY' | 'SERVER' | 'NONE' | undefined
}

/** A new version inherits each part that it omits from the latest version. An empty object prevents that. */
export interface SchemaContract {
  readonly metadata?: SchemaMetadata | undefined
  readonly ruleSet?: RuleSet | undefined
}
