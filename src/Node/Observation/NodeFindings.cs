using WebEtcd.Shared.Findings;

namespace WebEtcd.Node.Observation;

internal sealed class NodeFindings(IReadOnlyList<IFindingSource> sources) : IFindingSource
{
    public IEnumerable<Finding> FindProblems() => sources.SelectMany(source => source.FindProblems());

    public Finding Explain(Finding finding) => sources.Aggregate(finding, static (explained, source) => source.Explain(explained));
}
