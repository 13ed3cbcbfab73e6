using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Leases;

/// <summary>Texts about a lock or an election.</summary>
internal static class QueueText
{
    /// <summary>Locks and elections have the same keys. Only candidates of an election write a value.</summary>
    public static bool IsElection(KeyQueue queue) => queue.Places.Any(place => place.IsCandidate && place.ValueBytes > 0);

    /// <summary>"queue" when its keys were not read.</summary>
    public static string Kind(KeyQueue queue) => queue.Places.Count == 0 ? "queue" : IsElection(queue) ? "campaign" : "lock";

    public static string Name(KeyQueue queue) => queue.Name.Length == 0 ? "(no name)" : KeyText.Format(queue.Name);

    /// <summary>Role of the key at a position.</summary>
    public static string State(KeyQueue queue, int place) =>
        !queue.Places[place].IsCandidate ? "blocks the queue"
        : place > 0 ? "waiting"
        : IsElection(queue) ? "leader" : "holder";

    /// <summary>Position of a waiting key; empty for the first.</summary>
    public static string Position(int place) => place switch
    {
        0 => "",
        1 => "next in line",
        _ => $"{Ordinal(place)} in line",
    };

    /// <summary>Holder and number of waiting clients.</summary>
    public static string Summary(KeyQueue queue)
    {
        if (queue.Places.Count == 0)
        {
            return $"{Units.Count(queue.Count)} keys";
        }

        long waiting = queue.Count - 1;
        string front = !queue.Places[0].IsCandidate ? "no holder" : IsElection(queue) ? "has a leader" : "held";
        return $"{front}, {(waiting == 0 ? "nobody" : Units.Count(waiting))} waiting";
    }

    /// <summary>The value on one line. A cut value ends with its full size.</summary>
    public static string Value(QueuePlace place)
    {
        string text = HiddenValue.WithoutHashes(KeyText.Format(place.Value));
        return place.ValueBytes > place.Value.Length ? $"{text}… ({Units.Bytes(place.ValueBytes)} in all)" : text;
    }

    private static string Ordinal(int number) => (number % 10, number % 100) switch
    {
        (1, not 11) => $"{number}st",
        (2, not 12) => $"{number}nd",
        (3, not 13) => $"{number}rd",
        _ => $"{number}th",
    };
}
