using Google.Protobuf;
using WebEtcd.Shared.Protos.Origins;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>Decodes the origin of a log entry by the same rules as the recorded origins of changes.</summary>
public static class EntryOrigins
{
    /// <param name="user">The authenticated user, or empty.</param>
    /// <returns>The origin, without a time.</returns>
    public static ChangeOrigin Decode(ByteString encoded, string user) => OriginLog.OriginOf(OriginLog.RowOf(encoded, user), timeMs: 0);

    /// <summary>The encoded origin that the same client's writes without a note have.</summary>
    public static ByteString WithoutNote(ByteString encoded)
    {
        OriginRow row = OriginLog.RowOf(encoded, user: "");
        if (row.Note.IsEmpty)
        {
            return encoded;
        }

        row.Note = ByteString.Empty;
        return row.ToByteString();
    }
}
