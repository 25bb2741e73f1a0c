import CProcessor

extension Array {
    /// Prefetches an element into the processor's cache.
    @inline(__always)
    func prefetch(_ index: Int) {
        withUnsafeBufferPointer { elements in
            guard let first = elements.baseAddress else { return }
            thalweg_prefetch(UnsafeRawPointer(first + index), MemoryLayout<Element>.stride)
        }
    }
}
