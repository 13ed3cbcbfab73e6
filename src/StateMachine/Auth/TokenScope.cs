using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Auth;

/// <summary>The limits of a caller's named token. They apply in addition to the roles of the user.</summary>
/// <param name="Id">Empty while a request is applied, because log entries contain only the name and the limits.</param>
/// <param name="Folder">Empty for all keys.</param>
public sealed record TokenScope(string Id, string Name, ByteString Folder, bool IsReadOnly)
{
    /// <summary>A limited token never has the rights of root, and manages no users, tokens or passwords.</summary>
    public bool IsLimited => IsReadOnly || !Folder.IsEmpty;

    public static TokenScope Of(NamedTokenRow token)
    {
        ArgumentNullException.ThrowIfNull(token);
        return new TokenScope(token.Id, token.Name, token.Folder, token.IsReadOnly);
    }

    internal bool MayRead(ByteString key, ByteString rangeEnd)
    {
        if (Folder.IsEmpty)
        {
            return true;
        }

        // A folder ends with a slash, so it always has an end.
        return key.Span.StartsWith(Folder.Span)
            && (rangeEnd.IsEmpty || (!KeySpan.IsOpenEnd(rangeEnd) && rangeEnd.Span.SequenceCompareTo(KeyRange.EndOfPrefix(Folder.Span)) <= 0));
    }

    internal bool MayWrite(ByteString key, ByteString rangeEnd) => !IsReadOnly && MayRead(key, rangeEnd);

    /// <summary>Returns the part of a range that lies in the folder; null if the range lies outside it.</summary>
    internal (ByteString Key, ByteString RangeEnd)? Clip(ByteString key, ByteString rangeEnd)
    {
        if (MayRead(key, rangeEnd))
        {
            return (key, rangeEnd);
        }

        if (rangeEnd.IsEmpty)
        {
            return null;
        }

        var folderEnd = ByteString.CopyFrom(KeyRange.EndOfPrefix(Folder.Span));
        ByteString start = key.Span.SequenceCompareTo(Folder.Span) > 0 ? key : Folder;
        ByteString end = KeySpan.IsOpenEnd(rangeEnd) || rangeEnd.Span.SequenceCompareTo(folderEnd.Span) > 0 ? folderEnd : rangeEnd;
        return start.Span.SequenceCompareTo(end.Span) < 0 ? (start, end) : null;
    }
}
