module weir/kafka-go

go 1.27.0

require (
	github.com/segmentio/kafka-go v0.4.51
	weir/contract v0.0.0
)

require (
	github.com/klauspost/compress v1.21.1 // indirect
	// Newer than the version that kafka-go requires, which cannot decompress aiokafka's lz4 batches.
	github.com/pierrec/lz4/v4 v4.2.1 // indirect
)

replace weir/contract => ../contract
