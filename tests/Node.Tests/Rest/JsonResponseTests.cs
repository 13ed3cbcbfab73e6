using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>Long strings in responses, and how responses are counted.</summary>
public sealed class JsonResponseTests
{
    private readonly MemoryBudget _budget = new(Ceilings.HeapOf(Ceilings.MinLimitBytes));

    [Theory]
    [InlineData(LongStrings.MaxWholeBytes)]
    [InlineData(LongStrings.MaxWholeBytes + 1)]
    [InlineData(1_400_000)]
    public async Task Long_strings_give_the_text_of_the_serializer_without_its_buffers(int length)
    {
        byte[] text = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat("\u0001\"ä😀<\\", length / 10)).PadRight((length * 7 / 10) + (length % 10), 'x'));
        byte[] binary = [.. Enumerable.Repeat((byte)0xFF, length)];
        FoundKeyBody[] keys = [.. new[] { text, binary, "short"u8.ToArray(), text }.Select(key => new FoundKeyBody(new FindHit(key, 1, [], null)))];
        SearchResultBody body = new(1, 2, More: false, keys) { Hint = Encoding.UTF8.GetString(text) };
        using MemoryStream sent = new(40 << 20);
        HttpContext http = RequestOf("GET", sent);
        byte[] expected = [.. JsonSerializer.SerializeToUtf8Bytes(body, RestJson.ForResponse<SearchResultBody>()), (byte)'\n'];

        long before = GC.GetAllocatedBytesForCurrentThread();
        await JsonResponse.WriteAsync(http, body);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 4 << 20);
        Assert.True(expected.AsSpan().SequenceEqual(sent.ToArray()));
    }

    [Theory]
    [InlineData("GET", 200, JsonPieces.FreeBytes - 100, false, 0)]
    [InlineData("GET", 200, JsonPieces.FreeBytes, true, JsonResponse.BytesOfPieces)]
    [InlineData("HEAD", 200, 1 << 20, true, JsonResponse.BytesOfPieces)]
    [InlineData("GET", 404, 1 << 20, false, JsonResponse.BytesOfPieces)]
    [InlineData("POST", 200, 1 << 20, false, JsonResponse.BytesOfPieces)]
    public async Task Only_a_large_read_waits_and_each_large_response_counts(string method, int status, int length, bool waits, long counted)
    {
        MemoryShare share = _budget.Responses;
        share.Take(share.LimitBytes);

        Task writing = JsonResponse.WriteAsync(RequestOf(method, Stream.Null), BodyOf(length), status);

        Assert.Equal(waits, !writing.IsCompleted);
        share.Release(share.LimitBytes);
        await writing.Soon();
        Assert.Equal(counted, share.UsedBytes);
    }

    [Fact]
    public async Task A_response_that_its_route_has_counted_is_not_counted_again()
    {
        HttpContext http = RequestOf("GET", Stream.Null);
        await HttpBuffers.HoldAsync(http, 100_000, TestContext.Current.CancellationToken);

        await JsonResponse.WriteAsync(http, BodyOf(1 << 20));

        Assert.Equal(100_000, _budget.Responses.UsedBytes);
        await Assert.ThrowsAsync<InvalidOperationException>(() => HttpBuffers.HoldAsync(http, 100_000, TestContext.Current.CancellationToken).AsTask());
    }

    private static SearchResultBody BodyOf(int length) => new(1, 2, More: false, []) { Hint = new string('x', length) };

    private DefaultHttpContext RequestOf(string method, Stream output) => new()
    {
        Request = { Method = method },
        Response = { Body = output },
        RequestServices = new ServiceCollection().AddSingleton(new ClientMemory(_budget, TimeProvider.System)).BuildServiceProvider(),
    };
}
