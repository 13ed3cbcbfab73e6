using WebEtcd.Logic.Diffs;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Keys.Detail;

/// <summary>What each version of a key changed, in one line. Each version is read once.</summary>
internal sealed class VersionBriefs(ValueHistory values)
{
    private readonly Dictionary<long, DiffBrief?> _briefs = [];

    /// <summary>Returns null until the version is read, if it has the same value as the one before, and if the one before is unknown.</summary>
    public DiffBrief? Of(KeyRevision change) => _briefs.GetValueOrDefault(change.Revision);

    public async Task ReadAsync(byte[] key, KeyVersions versions, CallContext call)
    {
        IReadOnlyList<KeyRevision> changes = versions.Changes ?? [];
        List<(KeyRevision Change, long Before)> unread = [];
        for (int i = 0; i < changes.Count; i++)
        {
            KeyRevision? before = i + 1 < changes.Count ? changes[i + 1] : null;
            bool isBeforeKnown = before is not null || (!versions.HasMore && versions.CompactRevision == 0);
            if (isBeforeKnown && !changes[i].IsDelete && !_briefs.ContainsKey(changes[i].Revision))
            {
                // The oldest version may be older than the compaction, and can then only be read at the revision of the compaction.
                unread.Add((changes[i], before is null or { IsDelete: true } ? 0 : Math.Max(before.Revision, versions.CompactRevision)));
            }
        }

        try
        {
            IReadOnlyList<DiffBrief?> briefs = await values.BriefAsync(unread.Select(version => ((ReadOnlyMemory<byte>)key, version.Before, version.Change.Revision)), call);
            for (int i = 0; i < briefs.Count; i++)
            {
                _briefs[unread[i].Change.Revision] = briefs[i];
            }
        }
        catch (EtcdException)
        {
            // A compaction may have deleted a version meanwhile. The list then has no briefs.
        }
    }
}
