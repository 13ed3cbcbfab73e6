using System.Globalization;
using System.Net;

namespace WebEtcd.Logic.Cluster;

/// <summary>
/// Shortens the names of members for narrow places, and never gives two of them the same text.
/// Names often share their beginning or their end, so those are left out first.
/// </summary>
internal static class ShortNames
{
    private const int CircleLength = 7;
    private const int LabelLength = 14;

    private static readonly char[] Separators = ['-', '_', '.', ' '];

    /// <summary>The bare part that differs, for a circle or a lane: "0" for prod-webetcd-0.</summary>
    public static string Of(string name, IReadOnlyList<string> all) =>
        Shorten(name, all, CircleLength, static (one, names) => one[DifferenceOf(one, names)]);

    /// <summary>As much as fits into a column or a legend: "ip-10-0-1-17" for ip-10-0-1-17.eu-west-1.compute.internal.</summary>
    public static string LabelOf(string name, IReadOnlyList<string> all) => Shorten(name, all, LabelLength, Surround);

    public static bool FitsLabel(string name) => name.Length <= LabelLength;

    private static string Shorten(string name, IReadOnlyList<string> all, int length, Func<string, string[], string> partOf)
    {
        if (name.Length <= length)
        {
            return name;
        }

        string[] names = [.. all.Append(name).Distinct().Order(StringComparer.Ordinal)];
        Func<string, string>[] ways =
        [
            one => Start(partOf(one, names), length),
            one => Ends(partOf(one, names), length),
            one => Start(partOf(one, [.. names.Where(other => Start(other, length) == Start(one, length))]), length),
        ];
        return ways.FirstOrDefault(way => names.DistinctBy(one => one.Length <= length ? one : way(one)).Count() == names.Length)?.Invoke(name)
            ?? string.Create(CultureInfo.InvariantCulture, $"{Start(name, length - 2)}#{Array.IndexOf(names, name) + 1}");
    }

    /// <summary>The words of a name without those that all names have before and after them. Numbers stay whole.</summary>
    private static Range DifferenceOf(string name, string[] names)
    {
        int end = name.Length;
        if (names.Length == 1)
        {
            // A host name says more than its domain.
            end = name.IndexOf('.', StringComparison.Ordinal) is > 0 and var dot && !IPAddress.TryParse(name, out _) ? dot : end;
        }
        else
        {
            for (int i = name.Length - 1; i > 0 && names.All(other => other.AsSpan().EndsWith(name.AsSpan(i), StringComparison.Ordinal)); i--)
            {
                end = Separators.Contains(name[i]) ? i : end;
            }
        }

        int shared = Math.Min(end - 1, names.Min(other => other.AsSpan().CommonPrefixLength(name)));
        return (name[..shared].LastIndexOfAny(Separators) + 1)..end;
    }

    /// <summary>Adds the words before the difference while they fit, and then those after it, but no domain.</summary>
    private static string Surround(string name, string[] names)
    {
        Range difference = DifferenceOf(name, names);
        (int start, int end) = (difference.Start.Value, difference.End.Value);
        for (int i = start - 1; i >= 0; i--)
        {
            start = (i == 0 || Separators.Contains(name[i - 1])) && Cut(i, end).Length <= LabelLength ? i : start;
        }

        bool isDomain = end < name.Length && name[end] == '.';
        for (int i = end + 1; i <= name.Length && !isDomain; i++)
        {
            end = (i == name.Length || Separators.Contains(name[i])) && Cut(start, i).Length <= LabelLength ? i : end;
        }

        return Cut(start, end);

        string Cut(int from, int to) => $"{(from > 0 ? "…" : "")}{name[from..to]}{(to < name.Length && name[to] != '.' ? "…" : "")}";
    }

    private static string Start(string text, int length) => text.Length <= length ? text : Head(text, length - 1) + "…";

    private static string Ends(string text, int length)
    {
        if (text.Length <= length)
        {
            return text;
        }

        int kept = (length - 1) / 2;
        string tail = text[^kept..];
        return $"{Head(text, kept)}…{(char.IsLowSurrogate(tail[0]) ? tail[1..] : tail)}";
    }

    private static string Head(string text, int length) => text[..(char.IsLowSurrogate(text[length]) ? length - 1 : length)];
}
