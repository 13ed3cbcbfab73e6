using Microsoft.AspNetCore.Components;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Busiest;

/// <summary>A row of a list on the Busiest page.</summary>
/// <param name="Name">The content of the first column.</param>
public sealed record LoadRow(WriteLoad Load, RenderFragment Name);
