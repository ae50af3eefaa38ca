// Tells an operator how to get past lost records. Health reports name no topics, so the text has the topic's id.

export function trimAdvice(
  { partition, topicId }: { readonly partition: number; readonly topicId: string },
  offset: number
): string {
  return (
    `run \`weir topic trim TOPIC --partition ${partition} --before ${offset}\` on the topic with id ${topicId}, ` +
    'which also deletes all earlier records'
  )
}
