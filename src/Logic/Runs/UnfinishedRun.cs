using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>A run that has begun and not ended.</summary>
/// <param name="IsRunning">A member is still writing it. Otherwise it was stopped or cut short.</param>
/// <param name="IsMarked">The history has its marks, so it can be undone. False if it has written to another cluster.</param>
internal sealed record UnfinishedRun(RunMark Mark, RunRecord Record, bool IsRunning, bool IsMarked)
{
    public RunAction? Action => Record.Intent?.Action;

    /// <summary>The values came from a file or a backup, which the cluster has not kept.</summary>
    public bool NeedsFile => RunIntents.NeedsFile(Action);

    /// <summary>The folder into which it writes; empty for the root, and if it is unknown.</summary>
    public byte[] Folder => (Action?.Copy?.Target ?? Action?.File?.Target ?? Action?.Backup?.Prefix ?? Record.Intent?.Folder)?.ToByteArray() ?? [];

    /// <summary>Whether it can write or delete a key with this prefix.</summary>
    public bool MayChange(byte[] prefix) => new[] { Folder, Action?.Restore?.Prefix.ToByteArray(), Action?.Copy?.Scope.Folder.ToByteArray() }
        .Any(own => own is not null && (own.StartsWith(prefix) || prefix.StartsWith(own)));

    /// <summary>Such as "480 of 2,000 keys renamed from old/ to new/".</summary>
    public string Description
    {
        get
        {
            string from = Action?.Copy?.Scope.Folder is { IsEmpty: false } source ? $" from {KeyText.Format(source.Span)}" : "";
            string to = Folder is { Length: > 0 } folder ? $" {(from.Length > 0 ? "to" : "in")} {KeyText.Format(folder)}" : "";
            return $"{Units.Count(Record.Done)} of {Units.Count(Record.Total)} keys {PlanWords.Past(Mark.Kind)}{from}{to}";
        }
    }
}
