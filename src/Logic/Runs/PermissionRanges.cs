using WebEtcd.Shared.Protos;

namespace WebEtcd.Logic.Runs;

internal static class PermissionRanges
{
    public static bool Covers(this Permission permission, ReadOnlySpan<byte> key)
    {
        int comparison = key.SequenceCompareTo(permission.Key.Span);
        ReadOnlySpan<byte> rangeEnd = permission.RangeEnd.Span;
        return rangeEnd.IsEmpty ? comparison == 0 : comparison >= 0 && (rangeEnd is [0] || key.SequenceCompareTo(rangeEnd) < 0);
    }

    /// <summary>Whether the permission covers at least one key that starts with the prefix.</summary>
    public static bool CoversSomeBelow(this Permission permission, ReadOnlySpan<byte> prefix)
    {
        ReadOnlySpan<byte> key = permission.Key.Span;
        ReadOnlySpan<byte> rangeEnd = permission.RangeEnd.Span;
        return key.StartsWith(prefix)
            || (!rangeEnd.IsEmpty && key.SequenceCompareTo(prefix) < 0 && (rangeEnd is [0] || rangeEnd.SequenceCompareTo(prefix) > 0));
    }
}
