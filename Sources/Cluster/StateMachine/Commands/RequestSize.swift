package enum RequestSize {
    /// The most data that one command may carry, such as the files of a deployment. Its events must fit into one log
    /// entry of 4 MiB, and need the remainder for their own fields.
    package static let byteLimit = (4 << 20) - (128 << 10)
}
