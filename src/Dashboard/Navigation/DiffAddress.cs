namespace WebEtcd.Dashboard.Navigation;

/// <summary>What a folder is compared with, other than an earlier revision.</summary>
public enum DiffSource
{
    Folder,
    File,
    Backup,
}

/// <summary>State of the Keys page while it compares keys.</summary>
/// <param name="Prefix">Only keys that start with this prefix; empty for all.</param>
/// <param name="From">The earlier revision; 0 when none is chosen.</param>
/// <param name="To">The later revision; 0 for the current revision.</param>
/// <param name="Cursor">Start of the list, as the server returned it, in base64url; null for the first page.</param>
public sealed record DiffAddress(byte[] Prefix, long From, long To, string? Cursor)
{
    /// <summary>Null to compare two revisions.</summary>
    public DiffSource? Source { get; init; }

    /// <summary>The second folder; empty when none is chosen.</summary>
    public byte[] Other { get; init; } = [];

    public string Link => PageQuery.Link(PageLinks.Diff, query => Bind(query));

    public static DiffAddress Parse(string address) => new DiffAddress([], 0, 0, null).Bind(PageQuery.Of(address));

    private DiffAddress Bind(PageQuery query) =>
        new(query.Key("prefix", Prefix), query.Number("from", From), query.Number("to", To), query.OptionalText("at", Cursor))
        {
            Source = query.Choice("with", Source),
            Other = query.Key("other", Other),
        };
}
