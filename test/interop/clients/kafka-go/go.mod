module weir/kafka-go

go 1.24

require (
	github.com/segmentio/kafka-go v0.4.51
	weir/contract v0.0.0
)

require (
	github.com/klauspost/compress v1.15.9 // indirect
	// Newer than kafka-go asks for: that one cannot read aiokafka's lz4.
	github.com/pierrec/lz4/v4 v4.1.34 // indirect
)

replace weir/contract => ../contract
