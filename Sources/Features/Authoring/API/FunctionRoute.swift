import Basics
import FEEL
import HTTPAPI

/// The built-in functions of FEEL, which the editors suggest.
enum FunctionRoute {
    static let route = Route(
        .GET,
        "/thalweg/v1/feel-functions",
        "List the built-in functions of FEEL with their parameters",
        needs: .login,
        gives: ItemList<ListedFEELFunction>.shape
    ) { _ in
        let items = BuiltinFunction.all.sorted { $0.key < $1.key }.map { name, function in
            ListedFEELFunction(name: name, signatures: function.signatures.map(\.names))
        }
        return .message(ItemList(items))
    }
}
