// Bugs that `make fuzz` must find. Weir has had each of them.

import type { Mutant } from './mutant.ts'

export const FUZZ_MUTANTS: readonly Mutant[] = [
  {
    id: 300,
    title: 'a reflection request that cannot be decoded is not caught',
    breaks: 'no internal error',
    tool: 'fuzz',
    budget: 20,
    edits: [
      {
        file: 'src/rpc/reflection-thread.ts',
        find: 'return { malformed: String(error) }',
        replace: 'throw error'
      }
    ]
  },
  {
    id: 301,
    title: 'the client id of a group member may be too long to store',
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
        file: 'src/authentication/authenticator.ts',
        find: 'decoyCredential(mechanism, ',
        replace: "decoyCredential('SCRAM-SHA-256', "
      },
      {
        file: 'src/os/scram.ts',
        find: 'return isSameKey(hash(',
        replace: 'return timingSafeEqual(hash('
      }
    ]
  },
  {
    id: 303,
    title: 'an error message quotes a name of any length',
    breaks: 'no internal error',
    tool: 'fuzz',
    budget: 20,
    edits: [{ file: 'src/base/error-code.ts', find: 'text.length <= MESSAGE_CHARACTERS_MAX', replace: 'true' }]
  }
]
