/// The step that a job is for.
package struct JobOrigin: Sendable {
    /// The key of the outermost process instance.
    package let run: String
    /// The ids of the process and the element.
    package let step: String
    /// The bundle's, or its schedule's. It comes in a header, because an older runner would refuse an argument.
    package let timeZone: String?

    package init(run: String = "", step: String = "", zone: String? = nil) {
        self.run = run
        self.step = step
        timeZone = zone
    }
}
