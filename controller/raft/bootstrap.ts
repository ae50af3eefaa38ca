// Which stores may vote. A controller whose data directory was emptied has forgotten its votes and acknowledgements. If
// it went on as a voter, a term could get two leaders and a committed entry could be lost. So a new store begins as
// NON-VOTING: it grants no vote, does not campaign, and no leader counts its replies for commits, reads or
// check-quorum. It does take entries and snapshots, as every follower does. Each store has an id, drawn at random when
// its directory is made, which tells it from earlier stores of the same node. There are n voters, of which q are a
// majority. A store may vote after either of two events.
//
// (1) The bootstrap of a new cluster. Non-voting stores tell each other their ids in `bootstrap-probe` messages. A
//     store that knows the ids of all n fixes this list as its VOTER SET: it saves the list, tells it to the others,
//     and never fixes another. It becomes a voter when all n have fixed the same list, or when a store that may vote
//     already has fixed it. Each store fixes one list only, so two different lists have no store in common. Unless
//     every directory is emptied in between there is one bootstrap, and its members were empty and had promised nothing
//     when they fixed the list. A store that is made later is in no list that can be completed, since the others have
//     fixed another one and tell it so. Hence the first start needs all voters once; later starts need a majority. The
//     list survives a power loss at any moment of the bootstrap.
//
// (2) A promotion by the leader of a cluster that exists already. Leader L of term t, hearing from non-voting store b,
//     appends an empty entry e. Once e is committed (by q voters, so without b) and b has acknowledged e durably, L
//     says so in an append that names the id of b. From then on b is a voter in term t, and its vote in t counts as
//     given to L. Why this is safe: let w be the store that was lost. Messages of w may still arrive, and all its
//     promises were made before e existed.
//     - The vote of w elects nobody in a term T > t. Such a candidate C asked before e existed, so its log ends before
//       e. It needs q - 1 votes besides w's, from n - 1 others, of whom q hold e. As 2q - 1 > n - 1, one of them, m,
//       holds e and votes for C. If m voted after it stored e, it refused, since e is newer than C's log. If it voted
//       before, m was in term T > t and would not have taken e from L. (Should m be emptied meanwhile, it may not vote,
//       and when it may again it holds e again.) So above t only the votes of b can elect anybody, and up to t b does
//       not vote.
//     - What w's acknowledgements helped, or may yet help, to commit in a term up to t is in L's log before e, by
//       Raft's own argument for w as a voter that stopped; and b holds all of L's log up to e. In a term above t w
//       acknowledged nothing: the leader of that term would have been elected before e existed, by a voter that holds
//       e, as above.
//     - What b acknowledged to leaders of terms below t, it acknowledged as a non-voting store: nobody counted it.
//     An acknowledgement of w that reaches L late carries the id of w. L starts over with a follower whose store id
//     changed, and counts for each store only what that store acknowledged. A store that was lost before it became a
//     voter had promised nothing.
//
// Limits. A majority of stores that may vote must be left: with two voters neither can be replaced, with three one at a
// time. A directory restored from a backup has its old id and may vote, which nobody notices: never do that. If a store
// is emptied after all have exchanged their ids and before all have fixed the voter set, a matter of milliseconds in
// the very first start, the lists differ for ever and no store becomes a voter. `replaced` in the status names that
// store. Such a cluster never had a leader, so all its directories may be emptied.

import { becomeVoter, send, type RaftState } from './state.ts'
import type { Entry, InitialVoter, Message } from './types.ts'

const NO_DATA = new Uint8Array()

/** A cluster of one node bootstraps at once: there is nobody to ask. */
export function beginBootstrap(state: RaftState): void {
  if (!state.voterState.canVote && state.settings.peers.length === 0) fixVoterSet(state)
}

/** While this node is non-voting it probes all others once per heartbeat interval. */
export function tickBootstrap(state: RaftState): void {
  const { bootstrap, settings } = state
  if (state.voterState.canVote || ++bootstrap.elapsed < settings.heartbeatTicks) return
  sendProbes(state)
}

export function handleBootstrapProbe(state: RaftState, message: Message): void {
  const { bootstrap, settings } = state
  const { from, storeId, nonVoting } = message
  if (!state.voterState.canVote) {
    bootstrap.storeIds.set(from, storeId)
    const allKnown = bootstrap.storeIds.size === settings.peers.length
    if (state.voterState.initialVoters.length === 0 && allKnown) fixVoterSet(state)
    if (hasSameVoterSet(state, message)) {
      bootstrap.agreed.add(from)
      const allAgree = bootstrap.agreed.size === settings.peers.length
      if (!nonVoting || allAgree) becomeVoter(state, state.voterState.initialVoters)
    }
  }
  // A voter sends probes only as replies.
  if (nonVoting && state.voterState.canVote) sendProbe(state, from)
}

/** `unheard` and `replaced` of the status. */
export function missingVoters({
  voterState,
  bootstrap,
  settings
}: RaftState): Record<'unheard' | 'replaced', readonly number[]> {
  if (voterState.canVote) return { unheard: [], replaced: [] }
  const isReplaced = ({ id, storeId }: InitialVoter) =>
    bootstrap.storeIds.has(id) && bootstrap.storeIds.get(id) !== storeId
  return {
    unheard: settings.peers.filter((id) => !bootstrap.storeIds.has(id)),
    replaced: voterState.initialVoters.filter(isReplaced).map(({ id }) => id)
  }
}

function fixVoterSet(state: RaftState): void {
  const { bootstrap, settings, voterState } = state
  const stores = [...bootstrap.storeIds, [settings.id, voterState.storeId] as const]
  const initialVoters = stores
    .map(([id, storeId]): InitialVoter => ({ id, storeId }))
    .sort((left, right) => left.id - right.id)
  state.voterState = { ...voterState, initialVoters }
  if (settings.peers.length === 0) becomeVoter(state, initialVoters)
  else sendProbes(state)
}

/** Whether the sender of a probe has fixed the same voter set as this node. */
function hasSameVoterSet({ voterState: { initialVoters } }: RaftState, { entries }: Message): boolean {
  return (
    initialVoters.length > 0 &&
    initialVoters.length === entries.length &&
    initialVoters.every(({ id, storeId }, at) => entries[at]!.index === id && entries[at]!.term === storeId)
  )
}

function sendProbes(state: RaftState): void {
  state.bootstrap.elapsed = 0
  for (const peer of state.settings.peers) sendProbe(state, peer)
}

function sendProbe(state: RaftState, to: number): void {
  const { storeId, canVote, initialVoters } = state.voterState
  const entries = initialVoters.map((voter): Entry => ({ index: voter.id, term: voter.storeId, data: NO_DATA }))
  send(state, 'bootstrap-probe', to, { storeId, nonVoting: !canVote, entries })
}
