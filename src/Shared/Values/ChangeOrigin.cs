namespace WebEtcd.Shared.Values;

/// <summary>Time and origin of a revision.</summary>
/// <param name="TimeMs">Time at which the leader appended the change, in milliseconds since 1970. Lower than an earlier one only if the clock was set back.</param>
/// <param name="Way">The API or page that was used.</param>
/// <param name="User">The signed-in user, or the user in the client's certificate; empty for none.</param>
/// <param name="Address">The client's address without the port; empty if unknown.</param>
/// <param name="Client">Name of the client program, as sent by the client. Untrusted.</param>
public sealed record ChangeOrigin(long TimeMs, ChangeSource Way, string User, string Address, string Client)
{
    public DateTimeOffset Time => DateTimeOffset.FromUnixTimeMilliseconds(TimeMs);

    /// <summary>Name of the named token that the user has sent; empty for none.</summary>
    public string Token { get; init; } = "";

    /// <summary>Why the change was made, in the words of its author; empty for none. Untrusted, and only for readers of a changed key.</summary>
    public string Note { get; init; } = "";
}

/// <summary>The source of a change. The numbers are stored.</summary>
public enum ChangeSource
{
    Unknown = 0,

    /// <summary>etcd's gRPC API.</summary>
    Grpc = 1,

    /// <summary>A REST request.</summary>
    Rest = 2,

    /// <summary>A page of the dashboard.</summary>
    Dashboard = 3,

    /// <summary>A lease expired, and its keys were deleted.</summary>
    LeaseExpiry = 4,

    /// <summary>The server itself.</summary>
    Server = 5,
}

/// <summary>Kind of a change.</summary>
public enum ChangeKind
{
    /// <summary>The key did not exist before.</summary>
    Created,

    /// <summary>The key was overwritten. Also used for changes before the last compaction, where it is unknown whether the key existed.</summary>
    Updated,

    Deleted,
}

/// <summary>The words for sources and kinds of changes, used in URLs, JSON and on the command line.</summary>
public static class ChangeWords
{
    private static readonly (ChangeSource Way, string Word)[] Ways =
        [(ChangeSource.Grpc, "grpc"), (ChangeSource.Rest, "rest"), (ChangeSource.Dashboard, "dashboard"), (ChangeSource.LeaseExpiry, "lease-expiry"), (ChangeSource.Server, "server")];

    private static readonly (ChangeKind Kind, string Word)[] Kinds = [(ChangeKind.Created, "create"), (ChangeKind.Updated, "update"), (ChangeKind.Deleted, "delete")];

    /// <summary>All words for sources.</summary>
    public static IEnumerable<string> OfWays => Ways.Select(static way => way.Word);

    /// <summary>All words for kinds.</summary>
    public static IEnumerable<string> OfKinds => Kinds.Select(static kind => kind.Word);

    /// <summary>Returns the word for a source; empty for an unknown source.</summary>
    public static string Of(ChangeSource way) => Ways.FirstOrDefault(pair => pair.Way == way).Word ?? "";

    public static string Of(ChangeKind kind) => Kinds.First(pair => pair.Kind == kind).Word;

    /// <summary>Returns null for an unknown word.</summary>
    public static ChangeSource? WayOf(string? word) => Ways.FirstOrDefault(pair => pair.Word.Equals(word, StringComparison.OrdinalIgnoreCase)) is { Word: not null } match ? match.Way : null;

    /// <summary>Returns null for an unknown word.</summary>
    public static ChangeKind? KindOf(string? word) => Kinds.FirstOrDefault(pair => pair.Word.Equals(word, StringComparison.OrdinalIgnoreCase)) is { Word: not null } match ? match.Kind : null;
}

/// <summary>Selects changes by their origin. Null parameters match everything.</summary>
/// <param name="User">The whole user name; empty for changes without a user.</param>
/// <param name="Address">The client's address, or its beginning up to a dot or colon.</param>
/// <param name="Way">The API or page that was used.</param>
/// <param name="Client">Part of the name of the client program, ignoring case.</param>
public sealed record OriginFilter(string? User = null, string? Address = null, ChangeSource? Way = null, string? Client = null)
{
    public static readonly OriginFilter None = new();

    /// <summary>Part of the note, ignoring case. An empty text matches every change that has a note.</summary>
    public string? Note { get; init; }

    public bool IsNone => this == None;

    /// <summary>Whether a change matches. A change with unknown origin matches only an empty filter.</summary>
    public bool Fits(ChangeOrigin? origin) => IsNone || (origin is not null
        && (User is null || origin.User == User)
        && (Address is null || MatchesAddress(origin.Address, Address))
        && (Way is null || origin.Way == Way)
        && (Note is null || (origin.Note.Length > 0 && origin.Note.Contains(Note, StringComparison.OrdinalIgnoreCase)))
        && (Client is null || origin.Client.Contains(Client, StringComparison.OrdinalIgnoreCase)));

    // "10.0.0.1" must not match 10.0.0.17, but "10.0." matches the whole network.
    private static bool MatchesAddress(string address, string wantedAddress) =>
        address.Equals(wantedAddress, StringComparison.OrdinalIgnoreCase) || (wantedAddress is [.., '.' or ':'] && address.StartsWith(wantedAddress, StringComparison.OrdinalIgnoreCase));
}
