using System.Text;

namespace WebEtcd.Raft.Tests.Vectors;

internal enum Topic
{
    Result,
    Sent,
    Delivered,
    Dropped,
    Stored,
    Applied,
    Installed,
    Synced,
    HardState,
    SoftState,
    NewRole,
    NewConfiguration,
    Log,
    Progress,
    State,
}

/// <summary>
/// What one command has caused or shown. Order counts only within one topic of one member, and for
/// messages within one pair of sender and receiver.
/// </summary>
internal sealed class Facts
{
    private readonly Dictionary<Subject, List<object>> _values = [];

    public void Add(Topic topic, object value) => Add(topic, 0, value);

    public void Add(Topic topic, ulong member, object value) => ValuesOf(new(topic, member)).Add(value);

    public void AddMessage(Topic topic, MessageFact message) =>
        ValuesOf(new(topic, message.From, message.To)).Add(message);

    /// <summary>For topics of which only the value at the end of the command counts.</summary>
    public void Replace(Topic topic, ulong member, object value) => _values[new(topic, member)] = [value];

    /// <summary>Describes the first difference of each subject. A fact that one side lacks is a difference.</summary>
    public static IEnumerable<string> Differences(Facts expected, Facts actual)
    {
        foreach (Subject subject in expected._values.Keys.Union(actual._values.Keys))
        {
            List<object> wanted = expected._values.GetValueOrDefault(subject, []);
            List<object> found = actual._values.GetValueOrDefault(subject, []);
            int equal = wanted.Zip(found).TakeWhile(pair => pair.First.Equals(pair.Second)).Count();
            if (equal < Math.Max(wanted.Count, found.Count))
            {
                yield return $"""
                    {subject}, fact {equal + 1}
                      expected: {wanted.ElementAtOrDefault(equal) ?? "nothing"}
                      actual:   {found.ElementAtOrDefault(equal) ?? "nothing"}
                    """;
            }
        }
    }

    private List<object> ValuesOf(Subject subject) =>
        _values.TryGetValue(subject, out List<object>? values) ? values : _values[subject] = [];

    private sealed record Subject(Topic Topic, ulong Member, ulong Receiver = 0)
    {
        public override string ToString() =>
            Receiver != 0 ? $"{Topic} from {Member} to {Receiver}"
            : Member != 0 ? $"{Topic} at member {Member}"
            : $"{Topic}";
    }
}

/// <summary>A list that is compared by its items.</summary>
internal sealed record Items<T>(IReadOnlyList<T> All)
{
    public bool Equals(Items<T>? other) => other is not null && All.SequenceEqual(other.All);

    public override int GetHashCode() => All.Count;

    public override string ToString() => $"[{string.Join(", ", All)}]";
}

/// <param name="Content">The text of a request, or a <see cref="ConfChange"/>.</param>
internal sealed record EntryFact(ulong Term, ulong Index, object Content)
{
    public static EntryFact Of(Entry entry) => entry.Type == EntryType.Normal
        ? new(entry.Term, entry.Index, Encoding.UTF8.GetString(entry.Data.Span))
        : new(entry.Term, entry.Index, ConfChange.Decode(entry.Type, entry.Data.Span) with { Context = default });
}

internal sealed record ConfigurationFact(Items<ulong> Voters, Items<ulong> Learners)
{
    public static ConfigurationFact Of(ConfState state) =>
        new(new([.. state.Voters.Order()]), new([.. state.Learners.Order()]));
}

internal sealed record SnapshotFact(ulong Index, ulong Term, ConfigurationFact Configuration)
{
    public static SnapshotFact Of(SnapshotMetadata snapshot) =>
        new(snapshot.Index, snapshot.Term, ConfigurationFact.Of(snapshot.ConfState));
}

internal sealed record MessageFact(
    ulong From, ulong To, MessageType Type, ulong Term, ulong LogTerm, ulong Index, ulong Commit,
    bool Reject, ulong RejectHint, Items<EntryFact> Entries, SnapshotFact? Snapshot)
{
    public static MessageFact Of(Message message) => new(
        message.From, message.To, message.Type, message.Term, message.LogTerm, message.Index, message.Commit,
        message.Reject, message.RejectHint, new([.. message.Entries.Select(EntryFact.Of)]),
        message.Snapshot is null ? null : SnapshotFact.Of(message.Snapshot.Metadata));
}

internal sealed record RoleFact(RaftRole Role, ulong Term);

internal sealed record StateFact(RoleFact Role, ulong Leader, bool IsVoter);

internal sealed record EmptyLogFact(ulong FirstIndex, ulong LastIndex);
