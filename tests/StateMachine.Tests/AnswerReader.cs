using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Tests;

/// <summary>Reads a range answer piece by piece in its encoded form, and joins the pieces.</summary>
internal sealed class AnswerReader : IKeyValueVisitor, IDisposable
{
    private readonly MemoryStream _keys = new();

    /// <summary>Reads the answer to a request.</summary>
    /// <param name="pieceBytes">See <see cref="RangeAnswer.DefaultPieceBytes"/>.</param>
    /// <param name="measures">Whether to ask for the length first.</param>
    public static RangeResponse Read(EtcdStateMachine machine, RangeRequest request, int pieceBytes, bool measures)
    {
        using var answer = RangeAnswer.Open(machine.Kv, request, pieceBytes);
        return Read(answer, measures);
    }

    public static RangeResponse Read(RangeAnswer answer, bool measures)
    {
        using var reader = new AnswerReader();
        long? whole = measures ? answer.Measure() : null;
        (long Count, bool HasMore)? end = null;
        while (answer.MoveNext())
        {
            Assert.True(end is null, "a piece follows the last one");
            end = answer.IsLastPiece ? (answer.Count, answer.HasMore) : null;
            long before = reader._keys.Length;
            answer.Read(reader);
            Assert.Equal(answer.WireBytes, reader._keys.Length - before);
        }

        Assert.True(reader._keys.Length == 0 || end == (answer.Count, answer.HasMore), "the piece with the last key does not end the answer");
        Assert.Equal(whole ?? reader._keys.Length, reader._keys.Length);
        RangeResponse response = RangeResponse.Parser.ParseFrom(reader._keys.ToArray());
        response.Header = new ResponseHeader { Revision = answer.Revision };
        response.Count = answer.Count;
        response.More = answer.HasMore;
        return response;
    }

    public void Visit(in KeyValueView keyValue)
    {
        byte[] message = new byte[2000];
        int length = KeyValueWire.Write(message, keyValue);
        byte[] start = new byte[6];
        start[0] = (2 << 3) | 2;
        _keys.Write(start, 0, KeyValueWire.WriteVarint(start, 1, (uint)length));
        _keys.Write(message, 0, length);
    }

    public void Dispose() => _keys.Dispose();
}
