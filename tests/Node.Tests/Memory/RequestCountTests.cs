using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using WebEtcd.Node.Api.Counting;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Txn;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>Requests are counted before their objects are built, in a node with the smallest memory limit.</summary>
public sealed class RequestCountTests
{
    private const int MaxOps = 128;

    private readonly MemoryBudget _budget = new(Ceilings.HeapOf(Ceilings.MinLimitBytes));
    private readonly ClientMemory _memory;

    public RequestCountTests() => _memory = new ClientMemory(_budget, TimeProvider.System);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private RequestCounter Counter => new(_memory.Objects, MaxOps);

    [Fact]
    public void Both_encodings_refuse_exactly_the_transactions_that_the_validator_refuses()
    {
        Random random = new(1);
        HashSet<bool> seen = [];
        for (int i = 0; i < 400; i++)
        {
            TxnRequest request = RandomTxn(random, depth: 0);
            int maxOps = random.Next(1, 16);
            RequestCounter counter = new(_memory.Objects, maxOps);
            EtcdError? expected = RequestValidator.Check(request, maxOps);
            byte[] json = Encoding.UTF8.GetBytes(JsonFormatter.Default.Format(request));

            Assert.Equal(expected, ErrorOf(() => counter.AdmitProtobuf(TxnRequest.Parser, new(request.ToByteArray()))));
            Assert.Equal(expected, ErrorOf(() => counter.AdmitJson(json, TxnRequest.Descriptor)));
            seen.Add(expected is null);
        }

        Assert.Equal(2, seen.Count);
        Assert.Equal((0, 0), (_memory.Objects.UsedBytes, _budget.Work.UsedBytes));
    }

    [Theory]
    [InlineData("""{"success":[""", "{},", "{}]}")]
    [InlineData("""{"comp\u0061re":[""", "null,", "null]}")]
    [InlineData("""{"\ud800":1,"failure":[{"request_txn":{"success":[""", "{},", "broken")]
    public void A_flood_of_JSON_operations_is_refused_without_its_objects(string start, string item, string end)
    {
        byte[] text = Encoding.UTF8.GetBytes(start + string.Concat(Enumerable.Repeat(item, 100_000)) + end);
        Assert.Equal(EtcdErrors.TooManyOps, ErrorOf(() => Counter.AdmitJson(text, TxnRequest.Descriptor)));
    }

    [Theory]
    [InlineData("if", MaxOps, false)]
    [InlineData("if", MaxOps + 1, true)]
    [InlineData("then", MaxOps + 1, true)]
    [InlineData("else", MaxOps + 1, true)]
    public void REST_counts_its_lists_before_it_reads_their_items(string list, int items, bool isTooMany)
    {
        var body = ByteString.CopyFromUtf8($"{{\"{list}\":[{string.Join(',', Enumerable.Repeat("{}", items))}]}}");
        Exception? error = Record.Exception(() => TxnReader.CountAndRead(body, new DefaultHttpContext(), MaxOps));
        Assert.Equal(isTooMany, error is EtcdException { Error: var cause } && cause == EtcdErrors.TooManyOps);
    }

    /// <summary>Each input is accepted by the library, and takes many times its size.</summary>
    [Theory]
    [InlineData("peer URLs", "0A0161")]
    [InlineData("unknown fields", "7A0161")]
    [InlineData("the field after the last", "1800")]
    [InlineData("the highest field number", "F8FFFFFF0F00")]
    [InlineData("unknown groups", "7B7C")]
    [InlineData("fields in a group", "7B10007C")]
    [InlineData("numbers in place of strings", "0801")]
    [InlineData("strings in place of numbers", "120161")]
    public void The_count_covers_what_the_library_allocates(string kind, string hex)
    {
        byte[] message = Repeat(hex, 10_000);
        long counted = ProtobufCount.BytesOf(new(message), MessageShape.Of(MemberAddRequest.Descriptor), MaxOps);
        MemberAddRequest.Parser.ParseFrom(message);
        long before = GC.GetAllocatedBytesForCurrentThread();
        MemberAddRequest.Parser.ParseFrom(message);
        long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.True(allocated <= counted, $"{kind}: {allocated} bytes were allocated, and {counted} counted");
    }

    [Fact]
    public void Packed_numbers_are_counted_in_both_encodings()
    {
        WatchRequest request = new() { CreateRequest = new() { Filters = { new WatchCreateRequest.Types.FilterType[5000] } } };
        byte[] json = Encoding.UTF8.GetBytes(JsonFormatter.Default.Format(request));
        const long Expected = ObjectCount.BytesPerObject + (5000 * ObjectCount.BytesPerNumber);

        Assert.Equal(Expected, ProtobufCount.BytesOf(new(request.ToByteArray()), MessageShape.Of(WatchRequest.Descriptor), MaxOps));
        Assert.Equal(Expected, JsonCount.BytesOf(json, WatchRequest.Descriptor, null, MaxOps));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(1000, true)]
    public void A_message_that_is_merged_again_and_again_is_charged_each_copy(int merges, bool isRefused)
    {
        WatchRequest request = new() { CreateRequest = new() { Filters = { new WatchCreateRequest.Types.FilterType[100_000] } } };
        byte[] message = [.. request.ToByteArray(), .. Repeat("0A00", merges)];
        Assert.Equal(isRefused, ErrorOf(() => Counter.AdmitProtobuf(WatchRequest.Parser, new(message))) is not null);
    }

    [Fact]
    public void Endless_nesting_is_refused_whatever_the_limit_of_operations()
    {
        string text = string.Concat(Enumerable.Repeat("""{"success":[{"requestTxn":""", 3000));
        RequestCounter counter = new(_memory.Objects, int.MaxValue);
        Assert.Equal(EtcdErrors.TooManyOps, ErrorOf(() => counter.AdmitJson(Encoding.UTF8.GetBytes(text), TxnRequest.Descriptor)));
        Assert.Equal(EtcdErrors.TooManyOps, ErrorOf(() => counter.AdmitProtobuf(TxnRequest.Parser, new(Repeat("12FFFF7F22FFFF7F", 100_000)))));
    }

    [Theory]
    [InlineData("value", 'A', 15 << 20, false)]
    [InlineData("value", '-', 15 << 20, true)]
    [InlineData("value", '-', JsonCount.FreeTokenBytes, false)]
    [InlineData("lease", 'A', 15 << 20, true)]
    public void A_huge_token_is_charged_unless_it_is_plain_base64(string field, char letter, int length, bool isRefused)
    {
        byte[] text = Encoding.UTF8.GetBytes($"{{\"{field}\":\"{new string(letter, length)}\"}}");
        Assert.Equal(isRefused, ErrorOf(() => Counter.AdmitJson(text, PutRequest.Descriptor)) is not null);
    }

    [Fact]
    public void Beside_other_work_the_objects_get_the_part_of_the_APIs_and_one_request_gets_its_whole_ceiling()
    {
        _budget.Work.Take(_budget.WorkBytes);
        _budget.ApiWork.Take(_budget.ApiWork.LimitBytes);
        _memory.Objects.Reserve(_budget.Largest(Ceilings.RequestObjects))!.Dispose();
        using HeldBytes? first = _memory.Objects.Reserve(_budget.ApiWork.LimitBytes / 2);
        using HeldBytes? second = _memory.Objects.Reserve(_budget.ApiWork.LimitBytes / 2);
        Assert.Throws<EtcdException>(() => _memory.Objects.Reserve(RequestObjects.FreeBytes + 1));
    }

    [Fact]
    public void Objects_are_work_of_the_APIs_up_to_their_ceiling_and_few_are_free()
    {
        Assert.Null(_memory.Objects.Reserve(RequestObjects.FreeBytes));
        long mostBytes = _budget.Largest(Ceilings.RequestObjects);
        Assert.Throws<EtcdException>(() => _memory.Objects.Reserve(mostBytes + 1));
        using (_memory.Objects.Reserve(mostBytes))
        {
            Assert.Equal((mostBytes, mostBytes, 0), (_budget.ApiWork.UsedBytes, _budget.Work.UsedBytes, _budget.Clients.UsedBytes));
            EtcdError? error = ErrorOf(() => _memory.Objects.Reserve(RequestObjects.FreeBytes + 1));
            Assert.Equal(EtcdErrors.TooManyRequests.Message, error?.Message);
        }

        Assert.Equal((0, 0, 2), (_memory.Objects.UsedBytes, _budget.Work.UsedBytes, _budget.Requests.Refused));
    }

    [Fact]
    public void A_transaction_with_all_three_lists_at_the_limit_passes_beside_a_full_pool()
    {
        _budget.Clients.Take(_budget.Clients.LimitBytes);
        Assert.Null(ErrorOf(() => Counter.AdmitProtobuf(TxnRequest.Parser, new(FullTxn().ToByteArray()))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_gRPC_message_holds_its_objects_until_it_is_released(bool gzip)
    {
        Pipe pipe = new();
        new FrameWriter(pipe.Writer, gzip).Write(FullTxn());
        await pipe.Writer.CompleteAsync();
        FrameReader reader = new(pipe.Reader, 1 << 20, gzip ? "gzip" : null, _memory.Requests) { Counter = Counter };

        Assert.Equal(FullTxn(), await reader.ReadSingleAsync(TxnRequest.Parser, Cancellation));
        Assert.Equal(5 * MaxOps * ObjectCount.BytesPerObject, _memory.Objects.UsedBytes);
        reader.Release();
        Assert.Equal(0, _memory.Objects.UsedBytes);
    }

    [Fact]
    public async Task A_JSON_stream_holds_the_objects_of_its_last_message_only()
    {
        byte[] text = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat(JsonFormatter.Default.Format(FullTxn()), 3)));
        JsonMessageReader reader = new(PipeReader.Create(new ReadOnlySequence<byte>(text)), new GatewayApiOptions { Memory = _memory }, "");

        await reader.NextAsync<TxnRequest>(Cancellation);
        await reader.NextAsync<TxnRequest>(Cancellation);
        Assert.Equal(5 * MaxOps * ObjectCount.BytesPerObject, _memory.Objects.UsedBytes);
        reader.Dispose();
        Assert.Equal(0, _memory.Objects.UsedBytes);
        await reader.NextAsync<TxnRequest>(Cancellation);
        Assert.Equal(0, _memory.Objects.UsedBytes);
    }

    private static byte[] Repeat(string hex, int times) => Convert.FromHexString(string.Concat(Enumerable.Repeat(hex, times)));

    private static EtcdError? ErrorOf(Func<HeldBytes?> admit)
    {
        try
        {
            admit()?.Dispose();
            return null;
        }
        catch (EtcdException refusal)
        {
            return refusal.Error;
        }
    }

    private static RequestOp Read() => new() { RequestRange = new RangeRequest { Key = ByteString.CopyFromUtf8("k") } };

    private static Compare Condition() => new() { Key = ByteString.CopyFromUtf8("k") };

    private static TxnRequest FullTxn() => new()
    {
        Compare = { Enumerable.Repeat(Condition(), MaxOps) },
        Success = { Enumerable.Repeat(Read(), MaxOps) },
        Failure = { Enumerable.Repeat(Read(), MaxOps) },
    };

    private static TxnRequest RandomTxn(Random random, int depth)
    {
        return new TxnRequest { Compare = { Enumerable.Repeat(Condition(), random.Next(6)) }, Success = { Branch() }, Failure = { Branch() } };

        IEnumerable<RequestOp> Branch() => Enumerable.Range(0, random.Next(6))
            .Select(_ => depth < 3 && random.Next(4) == 0 ? new RequestOp { RequestTxn = RandomTxn(random, depth + 1) } : Read());
    }
}
