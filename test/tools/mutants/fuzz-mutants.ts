// Mutants that the fuzzer (`make fuzz`) must detect.

import type { Mutant } from './mutant.ts'

export const FUZZ_MUTANTS: readonly Mutant[] = [
  {
    id: 300,
    title: 'the decoding error of a malformed reflection request is not caught',
    breaks: 'no internal error',
    tool: 'fuzz',
    budget: 20,
    edits: [
      {
        file: 'src/lib/rpc/reflection-thread.ts',
        find: 'return { malformed: String(error) }',
        replace: 'throw error'
      }
    ]
  },
  {
    id: 301,
    title: "the length of a group member's client id is not validated before it is stored",
    breaks: 'no internal error',
    tool: 'fuzz',
    budget: 40,
    edits: [{ file: 'broker/group/consumer/consumer-checks.ts', find: "'client id': [clientId], ", replace: '' }]
  },
  {
    id: 302,
    title: 'SCRAM-SHA-512 compares with a key of the wrong size for an unknown user',
    breaks: 'no internal error',
    tool: 'fuzz',
    budget: 20,
    edits: [
      {
        file: 'src/lib/authentication/authenticator.ts',
        find: 'decoyCredential(mechanism, ',
        replace: "decoyCredential('SCRAM-SHA-256', "
      },
      {
        file: 'src/lib/os/scram.ts',
        find: 'return isSameKey(hash(',
        replace: 'return timingSafeEqual(hash('
      }
    ]
  },
  {
    id: 303,
    title: 'an error message quotes a name without truncating it',
    breaks: 'no internal error',
    tool: 'fuzz',
    budget: 20,
    edits: [{ file: 'src/lib/base/error-code.ts', find: 'text.length <= MESSAGE_CHARACTERS_MAX', replace: 'true' }]
  }
]
