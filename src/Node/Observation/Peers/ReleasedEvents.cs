using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Observation.Peers;

/// <summary>
/// Takes the details of events from their texts. The archives of releases up to 0.26.12291458 have events without
/// details. The words here are theirs, so they never change.
/// </summary>
internal static class ReleasedEvents
{
    /// <summary>Returns the detail that the event would have today; null for none.</summary>
    public static EventDetail? DetailOf(ClusterEventKind kind, ulong otherMemberId, string text)
    {
        const string Saved = "Backup saved: ";
        bool EndsWith(string words) => text.EndsWith(words, StringComparison.Ordinal);
        return kind switch
        {
            // Events of 0.1.0 say "votes" and "learns".
            ClusterEventKind.MemberAdded when EndsWith(" is a voter") || EndsWith(" votes") => new() { Step = MemberStep.Voter },
            ClusterEventKind.MemberAdded when EndsWith(" is a learner") || EndsWith(" learns") => new() { Step = MemberStep.Learner },
            ClusterEventKind.JoinStep when otherMemberId != 0 => DetailOfStep(text),
            ClusterEventKind.JoinWaits => DetailOfWait(text, otherMemberId == 0 ? " waits to join. " : " waits to be replaced. "),
            ClusterEventKind.BackupSaved when text.StartsWith(Saved, StringComparison.Ordinal) =>
                new() { Name = Path.GetFileName(text[Saved.Length..]) },
            _ => null,
        };
    }

    private static EventDetail DetailOfStep(string text)
    {
        string cause = text.Split(": ", 2) is [_, { } rest] ? rest : "";
        MemberStep step = cause.StartsWith("its data is damaged", StringComparison.Ordinal) ? MemberStep.DamageRemoval
            : text.Contains(" hands leadership over ", StringComparison.Ordinal) ? MemberStep.Handover
            : MemberStep.None;
        return new EventDetail { Step = step, Cause = cause };
    }

    private static EventDetail? DetailOfWait(string text, string separator) =>
        text.Split(separator, 2) is [{ } name, { } cause] ? new EventDetail { Name = name, Cause = cause } : null;
}
