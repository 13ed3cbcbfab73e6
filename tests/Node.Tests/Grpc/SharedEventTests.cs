using System.IO.Pipelines;
using Google.Protobuf;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Tests.Grpc;

public sealed class SharedEventTests
{
    private static readonly Event Put = new()
    {
        Kv = new KeyValue { Key = ByteString.CopyFromUtf8("key"), Value = ByteString.CopyFrom(new byte[300]), ModRevision = 7 },
        PrevKv = new KeyValue { Key = ByteString.CopyFromUtf8("key") },
    };

    private static readonly Event Delete = new() { Type = Event.Types.EventType.Delete, Kv = new KeyValue { Key = ByteString.CopyFromUtf8("other") } };

    private static readonly Event Large = new() { Kv = new KeyValue { Value = ByteString.CopyFrom(new byte[100_000]) } };

    private static readonly ResponseHeader Header = new() { ClusterId = ulong.MaxValue, MemberId = 1, Revision = long.MaxValue, RaftTerm = ulong.MaxValue };

    public static TheoryData<WatchResponse> Responses =>
    [
        new WatchResponse { Header = Header, WatchId = 0, Events = { Put } },
        new WatchResponse { Header = Header, WatchId = 300, Events = { Put, Delete, Put } },
        new WatchResponse { Header = Header, WatchId = -1, Events = { Delete } },
        new WatchResponse { Header = new ResponseHeader(), WatchId = 1, Events = { new Event() } },
        new WatchResponse { Header = Header, WatchId = 2, Events = { Put, Large } },
        new WatchResponse { Header = Header, WatchId = 2, Events = { Put }, Fragment = true },
        new WatchResponse { Header = Header, WatchId = 2, Created = true },
        new WatchResponse { Events = { Put } },
    ];

    [Theory]
    [MemberData(nameof(Responses))]
    public void An_encoding_in_pieces_equals_a_whole_one(WatchResponse response)
    {
        WatchResponse withAllFields = response.Clone();
        var past = new KeyValue { Key = ByteString.CopyFrom(1), CreateRevision = long.MaxValue, ModRevision = 3, Version = 2, Lease = -1 };
        withAllFields.Events.Add(new Event { Type = Event.Types.EventType.Delete, Kv = past, PrevKv = Large.Kv });
        foreach (int pieceBytes in (int[])[1, 7, 4096])
        {
            byte[] encoding = new byte[withAllFields.CalculateSize()];
            using var parts = new WatchResponseParts(withAllFields);
            for (int start = 0; start < encoding.Length; start += pieceBytes)
            {
                parts.CopyNext(encoding.AsSpan(start, Math.Min(pieceBytes, encoding.Length - start)));
            }

            Assert.Equal(withAllFields.ToByteArray(), encoding);
        }
    }

    [Fact]
    public void A_shared_encoding_has_numbers_of_every_length()
    {
        foreach (ulong number in Enumerable.Range(0, 64).SelectMany(bit => (ulong[])[(1UL << bit) - 1, 1UL << bit]))
        {
            var header = new ResponseHeader { ClusterId = number, MemberId = ~number, Revision = (long)number, RaftTerm = number / 3 };
            var response = new WatchResponse { Header = header, WatchId = (long)number, Events = { Put } };
            byte[] shared = new byte[response.SharedSize()];
            response.WriteShared(shared);
            Assert.Equal(response.ToByteArray(), shared);
        }
    }

    [Theory]
    [MemberData(nameof(Responses))]
    public async Task A_shared_encoding_equals_a_separate_one(WatchResponse response)
    {
        for (int watcher = 0; watcher < 2; watcher++)
        {
            var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
            int written = new FrameWriter(pipe.Writer, gzip: false).WriteEvents(response);
            await pipe.Writer.FlushAsync();
            ReadResult read = await pipe.Reader.ReadAsync();
            Assert.Equal(written, read.Buffer.Length);
            Assert.Equal(response.ToByteArray(), System.Buffers.BuffersExtensions.ToArray(read.Buffer.Slice(FrameHeader.Size)));

            using var shared = JsonOutput.Rent();
            using var plain = JsonOutput.Rent();
            shared.WriteMessage(response);
            plain.WriteMessage(response.Clone());
            Assert.Equal(plain.Written.ToArray(), shared.Written.ToArray());
        }
    }
}
