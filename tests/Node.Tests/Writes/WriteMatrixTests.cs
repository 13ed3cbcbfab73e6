using static WebEtcd.Shared.Protos.Runs.RunAction;

namespace WebEtcd.Node.Tests.Writes;

/// <summary>Runs each cell of <see cref="WriteMatrix"/> at both sizes.</summary>
public sealed class WriteMatrixTests(WriteLab lab) : IClassFixture<WriteLab>
{
    public static TheoryData<string, Promise, WriteSize> Cells =>
    [
        .. from way in WriteMatrix.Rows
           from cell in way.Cells
           where cell.Value.Test is not null
           from size in Enum.GetValues<WriteSize>()
           select (way.Name, cell.Key, size),
    ];

    [Fact]
    public void Every_cell_has_a_test_or_a_reason() => Assert.Empty(
        from way in WriteMatrix.Rows
        from promise in Enum.GetValues<Promise>()
        where way.Cells.GetValueOrDefault(promise) is null or { Test: null, Reason: "" }
        select $"{way.Name}: {promise}");

    [Fact]
    public void Every_kind_of_run_has_a_row() =>
        Assert.Empty(Enum.GetValues<KindOneofCase>().Except(WriteMatrix.Rows.Select(way => way.Action)));

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(Cells))]
    public Task A_way_of_writing_keeps_a_promise(string way, Promise promise, WriteSize size)
    {
        Way row = WriteMatrix.Rows.Single(row => row.Name == way);
        return row.Cells[promise].Test!(lab, row, size);
    }
}
