// Original file: src/proto/weir/v1/internal/link.proto


export interface StoreMissedMarkerResponse {
}

export interface StoreMissedMarkerResponse__Output {
}
