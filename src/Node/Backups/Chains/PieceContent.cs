using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.Shared.Protos.Origins;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Backups.Chains;

/// <summary>Parses the frames of a piece or a base.</summary>
internal static class PieceContent
{
    /// <summary>Returns the messages of a file, its header first, and checks that its records have the revisions of its name.</summary>
    /// <param name="address">The address of the file, for error messages.</param>
    public static async IAsyncEnumerable<IMessage> ReadAsync(IAsyncEnumerable<PieceFrame> frames, ChainFile file, string address)
    {
        // The position -1 allows only the next revision.
        var last = new Revision(file.From.Revision, -1);
        await foreach (PieceFrame frame in frames)
        {
            if (Parse(frame) is not { } message)
            {
                continue;
            }

            foreach ((Revision position, _) in message is CopiedRecords batch ? WithPositions(batch) : [])
            {
                bool isNext = position == new Revision(last.Main + 1, 0) || (last.Sub >= 0 && position == last with { Sub = last.Sub + 1 });
                last = isNext ? position : throw Damaged($"record {position} does not continue revision {last.Main}");
            }

            yield return message;
        }

        if (last.Main != file.To.Revision)
        {
            throw Damaged($"it ends with revision {last.Main}");
        }

        DamagedPieceException Damaged(string cause) => new($"{address} is damaged: {cause}.");
    }

    /// <summary>Returns only the header of a file and its blocks of origins, which have the times of revisions.</summary>
    public static IAsyncEnumerable<IMessage> ReadTimesAsync(IAsyncEnumerable<PieceFrame> frames) =>
        frames.Where(frame => frame.Kind is FrameKind.Header or FrameKind.Origins).Select(frame => Parse(frame)!);

    public static IEnumerable<(Revision Position, KeyValue Record)> WithPositions(CopiedRecords batch)
    {
        var next = new Revision(batch.NextRevision, batch.NextPosition);
        foreach (KeyValue record in batch.Records)
        {
            Revision position = record.ModRevision == next.Main ? next : new Revision(record.ModRevision, 0);
            next = position with { Sub = position.Sub + 1 };
            yield return (position, record);
        }
    }

    /// <summary>Returns null for a kind that a later release has added.</summary>
    private static IMessage? Parse(PieceFrame frame) => frame.Kind switch
    {
        FrameKind.Header => PieceHeader.Parser.ParseFrom(frame.Message.Span),
        FrameKind.Records => CopiedRecords.Parser.ParseFrom(frame.Message.Span),
        FrameKind.Origins => OriginBlockRow.Parser.ParseFrom(frame.Message.Span),
        FrameKind.TableChange => TableChange.Parser.ParseFrom(frame.Message.Span),
        _ => null,
    };
}
