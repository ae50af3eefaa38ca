"""Consumes, transforms and produces exactly once, with nothing but the stubs of proto/.

usage: copier.py BOOTSTRAP GENERATED_DIR NAME FROM TO COUNT

Copies up to COUNT records of partition 0 in capital letters. NAME is its group and its transactional id. It aborts
every third transaction and leaves the last one open, as a program does that crashes.
"""

import sys
from itertools import count

from records import begin, committed, end, fetch, send

NAME, SOURCE, TARGET, COUNT = sys.argv[3:]
PER_TRANSACTION = 7
# Kafka's copier asks for its offset before it fences this one, and so waits until the open transaction's time is up.
TRANSACTION_MS = 8_000

# This ends what the copier before has left open. Only then is the offset of the group final.
transaction = begin(NAME, TRANSACTION_MS)
position = committed({"group": NAME, "topic": SOURCE, "partition": 0})["offset"] or 0
left = int(COUNT)
for number in count(1):
    read, following = fetch(SOURCE, 0, position, 100, "READ_COMMITTED")
    if not read:
        if following == position:
            break
        position = following
        continue
    read = read[:min(left, PER_TRANSACTION) or PER_TRANSACTION]
    following = read[-1][-1] + 1
    copies = [(key, value.upper(), headers, time) for key, value, headers, time, _ in read]
    send(transaction, TARGET, 0, copies, NAME, SOURCE, following)
    if left == 0:
        break
    commit = number % 3 > 0
    transaction = end(transaction, commit)
    if commit:
        position, left = following, left - len(read)
