using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.RaftLog;

/// <summary>One page of entries from the log of the serving member.</summary>
internal sealed class RaftLogList(IRaftLogService log)
{
    public const int PageSize = 50;

    /// <summary>While the log is flooded, one read takes the place of this many.</summary>
    public const int ReadsPerFloodedRead = 3;

    /// <summary>The indexes that the log has reached; null before the first answer.</summary>
    public RaftLogMarks? Marks { get; private set; }

    /// <summary>The entries of the page, newest first.</summary>
    public IReadOnlyList<RaftLogEntry> Entries { get; private set; } = [];

    public EtcdError? Error { get; private set; }

    /// <summary>Entries that were written between two reads and never shown, while the end of the log is followed.</summary>
    public ulong Skipped { get; private set; }

    /// <summary>Whether more entries arrive in a second than the page shows. Then it is read less often, since it cannot show them all.</summary>
    public bool IsFlooded { get; private set; }

    /// <summary>Index of the oldest entry shown; 0 for none.</summary>
    public ulong Oldest => Entries.Count == 0 ? 0 : Entries[^1].Index;

    /// <summary>Index of the newest entry shown; 0 for none.</summary>
    public ulong Newest => Entries.Count == 0 ? 0 : Entries[0].Index;

    /// <summary>The address of the page with older entries; null if the log has no older entries.</summary>
    public RaftLogAddress? Older => Marks is { } marks && Oldest > marks.FirstIndex ? new RaftLogAddress(Oldest - 1) : null;

    /// <summary>The address of the page with newer entries; null if the log has no newer entries.</summary>
    public RaftLogAddress? Newer => Marks is { } marks && Newest > 0 && Newest < marks.LastIndex
        ? new RaftLogAddress(Math.Min(Newest + PageSize, marks.LastIndex))
        : null;

    /// <summary>The address of the oldest entries; null when they are shown.</summary>
    public RaftLogAddress? First => Marks is { } marks && Oldest > marks.FirstIndex
        ? new RaftLogAddress(Math.Min(marks.FirstIndex + PageSize - 1, marks.LastIndex))
        : null;

    public async Task LoadAsync(RaftLogAddress address, bool isSameAddress, CallContext call)
    {
        ulong lastShown = address.Follows && isSameAddress ? Newest : 0;
        try
        {
            RaftLogPage page = await log.ReadAsync(new RaftLogQuery(address.At, PageSize), call);
            Marks = page.Marks;
            Entries = [.. page.Entries.Reverse()];
            Error = null;
            Skipped = lastShown == 0 ? 0 : Skipped + (Oldest > lastShown + 1 ? Oldest - lastShown - 1 : 0);
            IsFlooded = lastShown > 0 && Newest > lastShown + (ulong)(PageSize * (IsFlooded ? ReadsPerFloodedRead : 1));
        }
        catch (EtcdException e)
        {
            Error = e.Error;
            if (Error == EtcdErrors.PermissionDenied)
            {
                (Marks, Entries) = (null, []);
            }
        }
    }
}
