// Finds what keeps a copied data contract from working in the target.

import type { RuleSet } from '../../../lib/schema/contract-types.ts'
import { enabledRules, RULE_PHASES } from '../../../lib/schema/contract.ts'
import type { BuiltinRegistry } from '../builtin-registry.ts'
import type { SchemaRegistry } from '../registry-types.ts'

export const NO_KEYS =
  "it has an encryption rule, and Weir has no key registry, so clients that use Weir's registry could neither encrypt " +
  "nor decrypt; keep them on the source's registry"
export const UNTIL_FINALIZED = 'until the target is upgraded and `weir cluster upgrade finalize` has run'

export async function storesContracts(target: SchemaRegistry): Promise<boolean> {
  return (await (target as Partial<BuiltinRegistry>).hasContracts?.()) ?? true
}

export function hasRules(ruleSet: RuleSet | undefined): boolean {
  return enabledRules(ruleSet, ...RULE_PHASES).length > 0
}

export function needsKeys(ruleSet: RuleSet | undefined): boolean {
  return enabledRules(ruleSet, ...RULE_PHASES).some(({ type }) => /^ENCRYPT(?:_PAYLOAD)?$/i.test(type))
}
