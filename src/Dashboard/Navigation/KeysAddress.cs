using System.Globalization;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Navigation;

/// <summary>State of the Keys page.</summary>
/// <param name="Prefix">The open folder. Text after its last slash filters the names in it.</param>
/// <param name="Contains">Only keys that contain these bytes are listed; empty for all.</param>
/// <param name="Cursor">Start of the list, as the server returned it, in base64url; null for the first page.</param>
/// <param name="Key">The selected key; null for none.</param>
/// <param name="Format">Format of the shown value; null for the format that suits the value best.</param>
/// <param name="Creating">The form for a new key is open.</param>
public sealed record KeysAddress(byte[] Prefix, byte[] Contains, string? Cursor, byte[]? Key, ValueFormat? Format, bool Creating)
{
    /// <summary>Each link of a trail repeats the parts before it, so a whole trail grows with the product of its length and its depth.</summary>
    private const int MaxTrailSize = 512 * 1024;

    /// <summary>A larger trail keeps this many parts at each end.</summary>
    private const int KeptTrailParts = 4;

    /// <summary>The versions of the key that are compared; null if the current value is shown.</summary>
    public VersionChoice? Versions { get; init; }

    /// <summary>An earlier revision whose keys are shown read-only; 0 for the current revision.</summary>
    public long Revision { get; init; }

    /// <summary>The search; null while the folder is shown.</summary>
    public FindChoice? Find { get; init; }

    public RowOrder Order { get; init; }

    /// <summary>The key is open only because the cursor has reached its row, so its secrets stay hidden.</summary>
    public bool IsGlance { get; init; }

    /// <summary>The open folder without the filter; empty for the root.</summary>
    public byte[] Folder => KeyFolder.Containing(Prefix);

    /// <summary>The filter for the start of the names; empty for all.</summary>
    public byte[] NameStart => Prefix[Folder.Length..];

    public string Link => PageQuery.Link(PageLinks.Keys, query => Bind(query));

    public static KeysAddress Parse(string address)
    {
        KeysAddress parsed = OfFolder([]).Bind(PageQuery.Of(address));
        return parsed.Key is null ? parsed with { Versions = null } : parsed;
    }

    /// <summary>The address of a folder; an empty prefix is the root.</summary>
    public static KeysAddress OfFolder(byte[] prefix) => new(prefix, [], null, null, null, false);

    /// <summary>The address of a key, with its folder open.</summary>
    public static KeysAddress Of(byte[] key) => new(KeyFolder.Containing(key), [], null, key, null, false);

    public KeysAddress OpenFolder(byte[] prefix) =>
        this with { Prefix = prefix, Cursor = null, Key = null, Versions = null, Creating = false, Find = null, IsGlance = false };

    public KeysAddress Select(byte[]? key) => this with { Key = key, Format = null, Versions = null, Creating = false, IsGlance = false };

    public KeysAddress Create() => this with { Key = null, Format = null, Versions = null, Creating = true, Revision = 0, IsGlance = false };

    /// <summary>Returns the address of the same folder and key at another revision; 0 for the current revision.</summary>
    public KeysAddress At(long revision) => this with { Revision = revision, Cursor = null, Versions = null };

    public KeysAddress Show(VersionChoice? versions) => this with { Versions = versions, IsGlance = false };

    public KeysAddress Sort(RowOrder order) => this with { Order = order };

    /// <summary>Returns the folders from the root to the open folder. A leading slash belongs to the first name, as in a path.</summary>
    public IReadOnlyList<(string Name, byte[] Prefix)> Trail()
    {
        byte[] folder = Folder;
        int[] ends = [0, .. Enumerable.Range(1, folder.Length).Where(end => folder[end - 1] == '/' && (end > 1 || folder.Length == 1))];
        int lastSkipped = (long)(ends.Length - 1) * folder.Length > MaxTrailSize ? ends.Length - 1 - KeptTrailParts : 0;
        List<(string, byte[])> trail = [("All keys", [])];
        for (int part = 1; part < ends.Length; part++)
        {
            bool skips = part > KeptTrailParts && part < lastSkipped;
            part = skips ? lastSkipped : part;
            trail.Add((skips ? "…/" : KeyText.Format(folder.AsSpan(ends[part - 1]..ends[part])), folder[..ends[part]]));
        }

        return trail;
    }

    private KeysAddress Bind(PageQuery query) => this with
    {
        Prefix = query.Key("prefix", Prefix),
        Contains = query.Key("contains", Contains),
        Revision = query.Number("rev", Revision),
        Find = FindChoice.Bind(query, Find),
        Order = query.Value("sort", Order, RowOrder.Parse, order => order.ToString()),
        Cursor = query.Value("from", Cursor, PageCursor.FromLink, PageCursor.ToLink),
        Key = query.OptionalKey("key", Key),
        Format = query.Choice("as", Format),
        Versions = query.Value("versions", Versions, VersionChoice.Parse, versions => versions?.ToString()),
        Creating = query.Flag("new", Creating),
        IsGlance = query.Flag("glance", IsGlance),
    };
}

/// <summary>A search for keys.</summary>
/// <param name="IsPattern">The text is a regular expression.</param>
/// <param name="InFolder">Search only the open folder.</param>
public sealed record FindChoice(string Text, bool InNames, bool InValues, bool IsPattern, bool InFolder)
{
    public const string Names = "names";
    public const string Values = "values";
    public const string Folder = "folder";

    /// <summary>Finds only whole words.</summary>
    public bool IsWholeWord { get; init; }

    /// <summary><see cref="Names"/> or <see cref="Values"/>; empty for both.</summary>
    public string Places => InNames == InValues ? "" : InNames ? Names : Values;

    /// <summary>Returns the search; null if the text is empty.</summary>
    /// <param name="places">The places to search, as in <see cref="Places"/>.</param>
    /// <param name="scope"><see cref="Folder"/>, or anything else for all keys.</param>
    public static FindChoice? Of(string text, string places = "", bool isPattern = false, string scope = "", bool isWholeWord = false) =>
        text.Length == 0
            ? null
            : new FindChoice(text, places != Values, places != Names, isPattern, scope == Folder) { IsWholeWord = isWholeWord };

    internal static FindChoice? Bind(PageQuery query, FindChoice? find) => Of(
        query.Text("find", find?.Text ?? ""),
        query.Text("in", find?.Places ?? ""),
        query.Flag("regex", find is { IsPattern: true }),
        query.Text("scope", find is { InFolder: true } ? Folder : ""),
        query.Flag("word", find is { IsWholeWord: true }));
}

/// <summary>Columns of a table of keys.</summary>
public enum RowColumn
{
    Name,
    Size,
    Modified,
    Lease,
}

/// <summary>Sort order of a table of keys. Written as the name of the column, with a minus in front for descending.</summary>
public readonly record struct RowOrder(RowColumn Column, bool Descending)
{
    public static RowOrder Parse(string? text) =>
        Enum.TryParse(text?.TrimStart('-'), ignoreCase: true, out RowColumn column) && Enum.IsDefined(column) ? new RowOrder(column, text![0] == '-') : default;

    /// <summary>The order after a click on the head of a column: reversed when the table is sorted by it already, else names ascending and all others descending.</summary>
    public RowOrder Click(RowColumn column) => column == Column ? new RowOrder(column, !Descending) : new RowOrder(column, column != RowColumn.Name);

    /// <summary>Returns the order as in addresses; empty for the default order, ascending by name.</summary>
    public override string ToString() => this == default ? "" : (Descending ? "-" : "") + Column.ToString().ToLowerInvariant();
}

/// <summary>The version of a key that is shown, and the version that it is compared with. Written <c>all</c>, <c>17</c> or <c>17-12</c>.</summary>
/// <param name="Revision">Revision of the shown version; 0 for the newest version.</param>
/// <param name="Against">Revision of the version to compare with; 0 for the version before the shown one.</param>
public sealed record VersionChoice(long Revision, long Against)
{
    public static readonly VersionChoice Newest = new(0, 0);

    public static VersionChoice? Parse(string? text)
    {
        if (string.IsNullOrEmpty(text))
        {
            return null;
        }

        string[] parts = text.Split('-');
        return ParseNumber(parts[0]) is var revision and > 0 ? new VersionChoice(revision, parts.Length > 1 ? ParseNumber(parts[1]) : 0) : Newest;
    }

    public override string ToString() => Revision == 0 ? "all" : Against == 0 ? FormatNumber(Revision) : $"{FormatNumber(Revision)}-{FormatNumber(Against)}";

    private static long ParseNumber(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long value) ? value : 0;

    private static string FormatNumber(long value) => value.ToString(CultureInfo.InvariantCulture);
}
