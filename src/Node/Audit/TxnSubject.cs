using Google.Protobuf;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Audit;

/// <summary>Writes the operations that a transaction carried out. If the transaction failed, writes the operations of both branches.</summary>
internal static class TxnSubject
{
    private const int MaxOperations = 100;

    public static bool HasChanges(TxnResponse response) => response.Responses.Any(static result =>
        result.ResponsePut is not null || result.ResponseDeleteRange is { Deleted: > 0 } || (result.ResponseTxn is { } nested && HasChanges(nested)));

    /// <summary>Divides the writes of a run's step into transactions that each fit into a line, so that no key is left out.</summary>
    /// <param name="response">Null if the step failed.</param>
    public static IEnumerable<(TxnRequest Request, TxnResponse? Response)> DivideStep(TxnRequest request, TxnResponse? response)
    {
        foreach ((RequestOp Operation, ResponseOp? Result)[] writes in WritesOf(request, response).Chunk(MaxOperations).DefaultIfEmpty([]))
        {
            TxnResponse? results = response is null ? null : new TxnResponse { Header = response.Header, Succeeded = true };
            results?.Responses.AddRange(writes.Select(static write => write.Result!));
            yield return (new TxnRequest { Success = { writes.Select(static write => write.Operation) } }, results);
        }
    }

    public static void Write(AuditLine line, TxnRequest request, TxnResponse? response)
    {
        var operations = new List<RequestOp>();
        int operationCount = Collect(request, response, operations);
        line.BeginList("ops");
        foreach (RequestOp operation in operations)
        {
            line.BeginItem();
            (string kind, ByteString key, ByteString rangeEnd) = operation switch
            {
                { RequestPut: { } put } => ("put", put.Key, ByteString.Empty),
                { RequestDeleteRange: { } delete } => ("delete", delete.Key, delete.RangeEnd),
                { RequestRange: { } range } => ("range", range.Key, range.RangeEnd),
                _ => ("none", ByteString.Empty, ByteString.Empty),
            };
            line.Text("op", kind);
            line.Key("key", key.Span);
            line.Key("range_end", rangeEnd.Span);
            line.EndItem();
        }

        line.EndList();
        if (operationCount > operations.Count)
        {
            line.Number("ops_left_out", operationCount - operations.Count);
        }

        if (response is not null)
        {
            line.Switch("succeeded", response.Succeeded);
        }
    }

    /// <summary>A step writes only in the branches for success.</summary>
    private static IEnumerable<(RequestOp Operation, ResponseOp? Result)> WritesOf(TxnRequest request, TxnResponse? response) =>
        response is { Succeeded: false } ? [] : request.Success.SelectMany((operation, i) => operation.RequestTxn is { } nested
            ? WritesOf(nested, response?.Responses[i].ResponseTxn)
            : [(operation, response?.Responses[i])]);

    /// <summary>Collects up to <see cref="MaxOperations"/> operations, and returns the total number of operations.</summary>
    private static int Collect(TxnRequest request, TxnResponse? response, List<RequestOp> operations)
    {
        int operationCount = 0;
        IEnumerable<RequestOp> branch = response is null ? request.Success.Concat(request.Failure) : response.Succeeded ? request.Success : request.Failure;
        int index = 0;
        foreach (RequestOp operation in branch)
        {
            TxnResponse? nested = response?.Responses[index].ResponseTxn;
            index++;
            if (operation.RequestTxn is { } txn)
            {
                operationCount += Collect(txn, nested, operations);
                continue;
            }

            operationCount++;
            if (operations.Count < MaxOperations)
            {
                operations.Add(operation);
            }
        }

        return operationCount;
    }
}
