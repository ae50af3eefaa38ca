module weir/contract

go 1.27.0
