package enum RequestSize {
    /// The most data that one command may bring, such as the files of a deployment. Its events go into one log entry
    /// of at most 4 MiB, of which they need the rest for themselves.
    package static let byteLimit = (4 << 20) - (128 << 10)
}
