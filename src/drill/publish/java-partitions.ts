// The keys of the `publish` drill, and the partitions that Kafka's Java producer picks for them. The partitions are
// recorded instead of computed, so that they do not depend on Weir's partitioner.
// test/system/interop/java-partitions.test.ts compares them with the real producer.

export const PARTITION_COUNT = 6

/** The keys have every length modulo 4, and bytes that are negative in Java. */
const SUFFIXES = ['', 'é', '€', '-order']
/** One digit for each key. */
const RECORDED = '202110503412442152144130133235015140210350013010040302310051'

export const JAVA_PARTITIONS: ReadonlyMap<string, number> = new Map(
  Array.from(RECORDED, (digit, index) => [`${index}${SUFFIXES[index % SUFFIXES.length]}`, Number(digit)])
)
