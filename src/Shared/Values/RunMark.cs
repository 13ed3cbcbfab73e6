using System.Globalization;
using System.Security.Cryptography;

namespace WebEtcd.Shared.Values;

/// <summary>What a run does to its keys. The names are stored in the origins of changes.</summary>
public enum RunKind
{
    Delete,
    Copy,
    Move,
    Rename,
    Promote,
    Import,
    Restore,
    Undo,
    Replace,
}

/// <summary>
/// Identifies a run: one action on many keys, in one or more transactions. It is the last word of the client's name in the origin of each transaction,
/// such as <c>run/move-4711-3f9a1c0b</c>, so members of every release store it.
/// </summary>
/// <param name="Revision">A revision before the first transaction, at which the keys had the values that the run replaces.</param>
/// <param name="Id">Random, so that another client cannot use the mark before the run does.</param>
public sealed record RunMark(RunKind Kind, long Revision, uint Id)
{
    private const string Start = "run/";

    /// <summary>The word in the name of the client.</summary>
    public string Word => Start + this;

    public static RunMark Create(RunKind kind, long revision) => new(kind, revision, BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(sizeof(uint))));

    /// <summary>Returns the run that made a change; null if it belongs to none.</summary>
    public static RunMark? Of(ChangeOrigin? origin) => Find(origin?.Client);

    /// <summary>Returns the name of a client without its mark. All runs of a program are one client.</summary>
    public static string ProgramOf(string client) => Find(client) is null ? client : client[..Math.Max(0, client.LastIndexOf(' '))];

    /// <summary>Reads the result of <see cref="ToString"/>; null for any other text.</summary>
    public static RunMark? TryParse(string? text) =>
        text?.Split('-') is [var kindText, var revisionText, var idText]
        && Enum.TryParse(kindText, ignoreCase: true, out RunKind kind)
        && Enum.IsDefined(kind)
        && long.TryParse(revisionText, NumberStyles.None, CultureInfo.InvariantCulture, out long revision)
        && revision is > 0 and < long.MaxValue
        && uint.TryParse(idText, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out uint id)
        && new RunMark(kind, revision, id) is var mark
        && mark.ToString() == text
            ? mark
            : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Kind.ToString().ToLowerInvariant()}-{Revision}-{Id:x8}");

    private static RunMark? Find(ReadOnlySpan<char> client)
    {
        ReadOnlySpan<char> word = client[(client.LastIndexOf(' ') + 1)..];
        return word.StartsWith(Start, StringComparison.Ordinal) ? TryParse(word[Start.Length..].ToString()) : null;
    }
}
