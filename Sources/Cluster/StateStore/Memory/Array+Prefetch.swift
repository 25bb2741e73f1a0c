import CProcessor

extension Array {
    /// Has the processor fetch an element into its cache while other work goes on. Nothing is read or changed.
    @inline(__always)
    func prefetch(_ index: Int) {
        withUnsafeBufferPointer { elements in
            guard let first = elements.baseAddress else { return }
            thalweg_prefetch(UnsafeRawPointer(first + index), MemoryLayout<Element>.stride)
        }
    }
}
