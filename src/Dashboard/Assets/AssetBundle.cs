namespace WebEtcd.Dashboard.Assets;

/// <summary>
/// Source files that are sent as one file, so that a browser needs few requests when it opens a node for the first time, for example after another node has failed.
/// </summary>
/// <param name="Path">Path of the bundle, without a leading slash.</param>
/// <param name="Parts">Paths of the source files, in the order in which they are joined.</param>
internal sealed record AssetBundle(string Path, IReadOnlyList<string> Parts)
{
    /// <summary>The styles of all pages. Of rules with the same selector, the last one in the file wins, so the styles of single pages come after the shared styles.</summary>
    public static readonly AssetBundle Styles = new("css/page.css",
    [
        "css/tokens.css", "css/base.css", "css/frame.css", "css/controls.css", "css/rows.css", "css/cards.css", "css/palette.css", "css/views.css", "css/findings.css", "css/sign-in.css",
        .. AssetFiles.In("css/pages/"), "css/values.css",
    ]);

    /// <summary>Scripts that run before the first paint. Keep them small.</summary>
    public static readonly AssetBundle Head = new("js/head.js",
        ["js/url-credentials.js", "js/theme.js", "js/early-input.js", "js/session.js", "js/members.js", "js/loading.js", "js/after-paint.js"]);

    /// <summary>Scripts that run after the first paint. The last one, start.js, opens the live connection of the page.</summary>
    public static readonly AssetBundle Scripts = new("js/page.js",
    [
        "js/double-click.js", "js/keyboard.js", "js/messages.js", "js/pieces.js", "js/event-order.js", "js/actions.js",
        "js/awaited-secret.js", "js/forms.js", "js/results.js",
        "js/paste.js", "js/drafts.js", "js/parts.js", "js/palette.js", "js/menu.js", "js/views.js", "js/waiting.js", "js/stray-typing.js", "js/rows.js", "js/keys.js",
        "js/row-focus.js", "js/charts.js", "js/copy.js", "js/translation.js", "js/visibility.js", "js/shown-once.js",
        "js/later-members.js", "js/start.js",
    ]);

    /// <summary>Scripts for pages that show a value.</summary>
    public static readonly AssetBundle Viewer = new("js/viewer.js", ["js/code/syntax.js", "js/code/hints.js", "js/code/folds.js", "js/code/find.js", "js/code/view.js"]);

    /// <summary>Scripts for pages that edit a value. They need <see cref="Viewer"/>.</summary>
    public static readonly AssetBundle Editor = new("js/editor.js", ["js/code/typing.js", "js/code/format.js", "js/code/lines.js", "js/code/editor.js"]);

    /// <summary>Scripts for pages that draw the cluster.</summary>
    public static readonly AssetBundle Drawing = new("js/drawing.js", ["js/cluster.js"]);

    /// <summary>Scripts for the pages of the login.</summary>
    public static readonly AssetBundle SignIn = new("js/login.js", ["js/sign-in.js"]);

    /// <summary>Scripts for the page with which a member takes over a page of another member.</summary>
    public static readonly AssetBundle Move = new("js/move.js", ["js/moved.js"]);

    public static readonly IReadOnlyList<AssetBundle> All = [Styles, Head, Scripts, Viewer, Editor, Drawing, SignIn, Move];

    /// <exception cref="InvalidOperationException">A part is missing.</exception>
    public Asset Join(IReadOnlyDictionary<string, byte[]> files)
    {
        using MemoryStream joined = new();
        foreach (string part in Parts)
        {
            joined.Write(files.TryGetValue(part, out byte[]? content) ? content : throw new InvalidOperationException($"The dashboard's file '{part}' is missing in wwwroot."));
            joined.WriteByte((byte)'\n');
        }

        return new Asset(Path, joined.ToArray());
    }
}
