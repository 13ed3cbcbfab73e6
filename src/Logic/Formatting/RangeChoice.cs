using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>How a range of keys is given.</summary>
public enum RangeKind
{
    Key,
    Prefix,
    Range,

    /// <summary>A key and all keys after it.</summary>
    From,
}

/// <summary>A range of keys as pages show it and users enter it.</summary>
/// <param name="Key">The key, the prefix or the first key, in the format of <c>KeyText</c>. An empty prefix means all keys.</param>
/// <param name="End">The first key after the range; empty unless <paramref name="Kind"/> is <see cref="RangeKind.Range"/>.</param>
public sealed record RangeChoice(RangeKind Kind, string Key, string End)
{
    public static readonly IReadOnlyList<RangeKind> Kinds = Enum.GetValues<RangeKind>();

    private static readonly ByteString ZeroByte = ByteString.CopyFrom(0);

    public static RangeChoice Parse(string kind, string? key, string? end) => new(Kinds.FirstOrDefault(known => Word(known) == kind), key ?? "", end ?? "");

    /// <summary>Reads the range of a request, for display.</summary>
    /// <param name="rangeEnd">The range end of the request: empty for one key, a zero byte for all keys from <paramref name="key"/> on, else the first key after the range.</param>
    public static RangeChoice Of(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) =>
        rangeEnd.IsEmpty ? new RangeChoice(RangeKind.Key, KeyText.Format(key), "")
        : rangeEnd is [0] ? key is [] or [0] ? new RangeChoice(RangeKind.Prefix, "", "") : new RangeChoice(RangeKind.From, KeyText.Format(key), "")
        : rangeEnd.SequenceEqual(KeyRange.EndOfPrefix(key)) ? new RangeChoice(RangeKind.Prefix, KeyText.Format(key), "")
        : new RangeChoice(RangeKind.Range, KeyText.Format(key), KeyText.Format(rangeEnd));

    /// <summary>Returns the name that addresses use for a kind.</summary>
    public static string Word(RangeKind kind) => kind.ToString().ToLowerInvariant();

    public static string Title(RangeKind kind) => kind switch
    {
        RangeKind.Key => "One key",
        RangeKind.Prefix => "Prefix",
        RangeKind.Range => "Range",
        _ => "From a key on",
    };

    /// <summary>Returns key and range end for a request; null and a problem if the input is invalid.</summary>
    public (ByteString Key, ByteString End)? TryRead(out string? problem)
    {
        if (KeyText.TryParse(Key, out problem) is not { } key || KeyText.TryParse(End, out problem) is not { } end)
        {
            return null;
        }

        problem = Kind switch
        {
            RangeKind.Key when key.Length == 0 => "Enter a key.",
            RangeKind.Range when end.Length == 0 => "A range needs an end. Without one, choose \"From a key on\".",
            RangeKind.Range when end.AsSpan().SequenceCompareTo(key) <= 0 => "The end of a range must come after its start.",
            _ => null,
        };
        if (problem is not null)
        {
            return null;
        }

        ByteString start = key.Length == 0 ? ZeroByte : ByteString.CopyFrom(key);
        return Kind switch
        {
            RangeKind.Key => (start, ByteString.Empty),
            RangeKind.Prefix => (start, key.Length == 0 ? ZeroByte : ByteString.CopyFrom(KeyRange.EndOfPrefix(key))),
            RangeKind.Range => (start, ByteString.CopyFrom(end)),
            _ => (start, ZeroByte),
        };
    }

    /// <summary>Describes the keys of a permission, split into words for a sentence and the text of the keys.</summary>
    public static (string Words, string Text) Describe(Permission permission)
    {
        RangeChoice range = Of(permission.Key.Span, permission.RangeEnd.Span);
        return range.Kind switch
        {
            RangeKind.Key => ("the key", range.Key),
            RangeKind.Prefix => range.Key.Length == 0 ? ("every key", "") : ("every key that starts with", range.Key),
            RangeKind.Range => ("keys from", $"{range.Key} to before {range.End}"),
            _ => ("every key from", range.Key),
        };
    }
}

/// <summary>A range of keys for a table: the key, and what follows it in another style.</summary>
/// <param name="Key">The key, the prefix or the first key; empty for all keys.</param>
/// <param name="Rest">Describes the other keys; empty for a single key.</param>
internal sealed record RangeText(string Key, string Rest)
{
    /// <inheritdoc cref="RangeChoice.Of"/>
    public static RangeText Of(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd)
    {
        var range = RangeChoice.Of(key, rangeEnd);
        return new RangeText(range.Key, range.Kind switch
        {
            RangeKind.Key => "",
            RangeKind.Prefix => range.Key.Length == 0 ? "all keys" : "(prefix)",
            RangeKind.Range => "up to " + range.End,
            _ => "and all following keys",
        });
    }

    public override string ToString() => Key.Length == 0 ? Rest : Rest.Length == 0 ? Key : $"{Key} {Rest}";
}
